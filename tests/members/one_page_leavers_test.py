"""Former employees try their passwords, sessions and invitations on the code of the guides.

The tests of a framework share one application. Each has customers and a domain of its own."""
from collections.abc import Iterator

import pytest

from one_page_app import Guide, add_login, deployed, members, send, serving, status
from one_page_customers import Customer, Holder, live_customer, post
from postgres import query
from scim import same
from vendor import ask

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients")]


class _Cases:
    framework: str

    @pytest.fixture(scope="class", autouse=True)
    @classmethod
    def guide(cls, own_cluster) -> Iterator[Guide]:
        guide = Guide(cls.framework, None)
        with deployed(guide, "new"), serving(guide, "new"):
            yield guide

    def test_a_successor_does_not_readmit_somebody_who_left_before_connect(self) -> None:
        customer = live_customer()
        add_login(customer.ann)
        former = Holder(customer.ann)
        customer.assign(customer.ann.title())
        same(customer.members(), [customer.ann])
        assert not former.gets_in()

    def test_a_successor_in_a_second_workspace_does_not_readmit_the_leaver(self) -> None:
        first = live_customer()
        second = live_customer(first.domain)
        user = first.assign(first.ann)
        leaver = Holder(first.ann)
        first.delete(user)
        second.assign(first.ann)
        same([first.members(), second.members()], [[], [first.ann]])
        assert not leaver.gets_in()

    def test_an_external_id_that_is_reused_during_a_pause_does_not_readmit_the_leaver(self) -> None:
        """Only a rehearsal resumes after a pause."""
        customer = Customer()
        add_login(customer.ann, **{customer.org: "member"})
        customer.connect()
        user = customer.assign(customer.ann, key="E-1042")
        leaver = Holder(customer.ann)
        customer.delete(user)
        post("/disconnect", org=customer.org)
        customer.assign(customer.ann, key="E-1042")
        post(f"/orgs/{customer.org}/provisioning")
        customer.go_live()
        customer.open_return_url()
        same(customer.members(), [customer.ann])
        assert not leaver.gets_in()

    def test_the_store_hides_a_retired_email(self) -> None:
        customer = live_customer()
        user = customer.assign(customer.ann)
        customer.change(user, "active", False)
        [retired] = query("""UPDATE logins SET email = id || '@former.invalid' WHERE email = %s
                             RETURNING id""", customer.ann)
        customer.change(user, "active", True)
        same(query("SELECT org FROM memberships WHERE login = %s", retired), [])

    def test_a_sitting_member_keeps_the_password(self) -> None:
        customer = Customer()
        add_login(customer.ann, **{customer.org: "admin"})
        ann = Holder(customer.ann)
        customer.connect()
        user = customer.assign(customer.ann)
        customer.go_live()
        customer.change(user, "userName", f"anna@{customer.domain}")
        ann.credentials["email"] = f"anna@{customer.domain}"
        same(members(customer.org), {ann.credentials["email"]: "member"})
        assert not customer.accepts(ann.credentials["email"], guest=True)
        assert ann.gets_in()

    def test_a_provider_ends_no_password_outside_its_domains(self) -> None:
        customer = live_customer()
        user = customer.assign(customer.consultant)
        assert customer.accepts(customer.consultant)
        consultant = Holder(customer.consultant)
        customer.change(user, "active", False)
        same(customer.members(), [])
        customer.change(user, "active", True)
        same(customer.members(), [customer.consultant])
        assert consultant.gets_in()

    def test_the_invitation_of_a_deleted_person_is_void(self) -> None:
        customer = live_customer()
        customer.delete(customer.assign(customer.consultant))
        assert not customer.accepts(customer.consultant)
        assert not customer.accepts(customer.consultant, confirmed=True)

    def test_the_invitation_of_a_deactivated_person_is_void(self) -> None:
        customer = live_customer()
        customer.change(customer.assign(customer.consultant), "active", False)
        assert not customer.accepts(customer.consultant)

    def test_an_unassigned_person_joins_only_a_rehearsal_or_as_a_guest(self, guide: Guide) -> None:
        customer = Customer()
        customer.connect()
        assert customer.accepts(f"early@{customer.domain}")
        customer.go_live()
        assert not customer.accepts(customer.ann)
        assert customer.accepts(customer.consultant, guest=True)
        same(len(status(guide, customer.org)["unmanaged"]), 1)

    def test_an_invitation_expires(self) -> None:
        customer = live_customer()
        customer.assign(customer.consultant)
        assert not customer.accepts(customer.consultant, days_left=-1)
        assert not customer.accepts(customer.consultant, days_left=-1, guest=True)
        assert customer.accepts(customer.consultant.upper())

    def test_a_successor_needs_a_confirmation_and_locks_the_leaver_out(self) -> None:
        customer = live_customer()
        user = customer.assign(customer.ann)
        leaver = Holder(customer.ann)
        customer.delete(user)
        customer.assign(customer.ann)
        assert not customer.accepts(customer.ann)
        assert not customer.accepts(customer.ann, guest=True)
        assert customer.accepts(customer.ann, confirmed=True)
        assert not leaver.gets_in()

    def test_a_removed_member_needs_a_confirmation(self) -> None:
        customer = live_customer()
        customer.assign(customer.ann)
        query("DELETE FROM memberships WHERE org = %s", customer.org)
        assert not customer.accepts(customer.ann)
        customer.open_return_url()
        assert not customer.accepts(customer.ann)
        assert customer.accepts(customer.ann, confirmed=True)

    def test_accepting_locks_out_a_stranger_who_signed_up_with_the_email(self) -> None:
        customer = live_customer()
        add_login(customer.ann, verified=False)
        stranger = Holder(customer.ann)
        user = customer.assign(customer.ann)
        assert customer.accepts(customer.ann)
        assert not stranger.gets_in()
        customer.delete(user)
        same(customer.members(), [])

    def test_not_even_a_guest_joins_while_the_directory_cannot_be_read(self, guide: Guide) -> None:
        customer = live_customer()
        customer.assign(customer.consultant)
        [endpoint] = ask(200, "GET", "/webhooks")
        ask(200, "PATCH", f"/webhooks/{endpoint['id']}", {"paused": True})
        ask(204, "DELETE", f"{customer.path}?confirm={customer.org}")
        try:
            shown = status(guide, customer.org)
            same([shown["checked"], len(shown["waiting"])], [False, 1])
            invitation = {"org": customer.org, "expires": "2999-01-01T00:00:00+00:00"}
            answers = [post("/accept", email=customer.consultant, **invitation),
                       post("/accept", email=customer.ann, guest=True, **invitation)]
            same([one["refusal"] for one in answers], ["unavailable"] * 2)
        finally:
            ask(200, "PATCH", f"/webhooks/{endpoint['id']}", {"paused": False})

    def test_a_look_alike_does_not_get_the_login_of_another_person(self) -> None:
        customer = live_customer()
        add_login(f"kim@{customer.domain}")
        kim = Holder(f"kim@{customer.domain}")
        same(customer.refusal(f"\N{KELVIN SIGN}im@{customer.domain}", guest=True), "spelling")
        same(customer.members(), [])
        assert kim.gets_in()

    def test_neither_a_provider_nor_an_invitation_gets_a_staff_login(self, guide: Guide) -> None:
        customer = live_customer()
        column = "is_staff" if guide.framework == "django" else "staff"
        query(f"UPDATE logins SET {column} = true WHERE id = %s", add_login(customer.ann))
        staff = Holder(customer.ann)
        customer.assign(customer.ann)
        same(customer.refusal(customer.ann), "conflict")
        same(customer.members(), [])
        assert staff.gets_in()

    def test_the_route_answers_a_refusal_of_connect_with_its_message(self) -> None:
        customer = live_customer()
        customer.assign(customer.ann)
        post("/disconnect", org=customer.org)
        answer, body = send("POST", f"/orgs/{customer.org}/provisioning")
        same([answer.status, answer.headers.get_content_type()], [400, "text/plain"])
        assert f"`rollcallctl directory remove {customer.org}`".encode() in body, body


class TestDjango(_Cases):
    framework = "django"


class TestExpress(_Cases):
    framework = "express"
