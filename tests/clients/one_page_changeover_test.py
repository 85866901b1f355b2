"""An application of 0.12.0 replaces its callbacks with today's store, on its old tables.

The folder `old` has the released library and callbacks, and `new` has the option `logins`."""
from collections.abc import Iterator
from typing import Any

import pytest

from one_page_app import (Guide, add_login, deploy, deployed, members, request, roles, serving,
                          status)
from one_page_customers import Customer, Holder, live_customer, post
from postgres import query
from scim import same
from vendor import ask

RELEASE = "0.12.0"
pytestmark = pytest.mark.needs("clients", RELEASE)

PEOPLE = 10
ROWS = """SELECT to_jsonb(logins) FROM logins UNION ALL
          SELECT to_jsonb(memberships) FROM memberships ORDER BY 1"""


def _with_store(released: Guide) -> Guide:
    """Keeps the released models, whose logins have no column for staff."""
    guide = Guide(released.framework, None)
    models = [block for block in released.blocks if block[0] == "shop/models.py"]
    guide.blocks = models + [
        (name, code.replace("login.is_staff", "False").replace(" staff,", " false AS staff,"))
        for name, code in guide.blocks if name != "shop/models.py"]
    return guide


def _fill(customer: Customer) -> dict[str, str]:
    """Takes the customer live with each kind of member, and returns the users' paths by name."""
    for name, role in ("owner", "owner"), ("ann", "admin"), ("freelancer", "contractor"):
        add_login(f"{name}@{customer.domain}", **{customer.org: role})
    add_login(f"unverified@{customer.domain}", verified=False, **{customer.org: "admin"})
    add_login(f"shared@{customer.domain}", elsewhere="owner")
    customer.connect()
    users = {name: customer.assign(f"{name}@{customer.domain}")
             for name in ("owner", "ann", "shared", "joiner")}
    body = {"displayName": "Admins", "members": [{"value": users["ann"].rpartition("/")[2]}]}
    group = ask(201, "POST", f"{customer.path}/scim/v2/Groups", body, customer.provider)
    ask(200, "PUT", f"{customer.path}/mappings/{group['id']}", {"roles": ["admin"]})
    return users


def _accept(customer: Customer, email: str, **flags: bool) -> None:
    """The released application gives no reason for a refusal, which `Customer` expects."""
    invitation = {"org": customer.org, "email": email, "expires": "2999-01-01T00:00:00+00:00"}
    assert post("/accept", **invitation, **flags)["accepted"]


def _snapshot(guide: Guide, customer: Customer) -> list[Any]:
    """Runs all that compares the members, and returns the rows with their passwords."""
    request("POST", "/timer")
    post(f"/orgs/{customer.org}/provisioning", provider="entra")
    customer.open_return_url()
    customer.members()
    shown = status(guide, customer.org)
    return [query(ROWS), [shown[name] for name in ("state", "unmanaged", "waiting", "failing")]]


def _pause_webhooks(is_paused: bool) -> None:
    [endpoint] = ask(200, "GET", "/webhooks")
    ask(200, "PATCH", f"/webhooks/{endpoint['id']}", {"paused": is_paused})


def _statements_of_a_first_sync(kind: str) -> int:
    """The pause makes one batch of the webhooks, which the sender would else split by chance."""
    customer = live_customer()
    _pause_webhooks(True)
    emails = [f"person{number}@{customer.domain}" for number in range(PEOPLE)]
    for email in emails:
        if kind != "new login":
            add_login(email, **({customer.org: "admin"} if kind == "sitting member" else {}))
        body = {"userName": email, "externalId": f"key-of-{email}"}
        ask(201, "POST", f"{customer.path}/scim/v2/Users", body, customer.provider)
    query("SELECT pg_stat_statements_reset()")
    _pause_webhooks(False)
    customer.members()
    customer.open_return_url()
    [count] = query("SELECT sum(calls)::int FROM pg_stat_statements")
    same(roles(customer.org), dict.fromkeys(emails, "member"))
    return count


class _Cases:
    framework: str

    @pytest.fixture(scope="class", autouse=True)
    @classmethod
    def guide(cls, own_cluster: None) -> Iterator[Guide]:
        guide = Guide(cls.framework, RELEASE)
        with deployed(guide, "old", shared_preload_libraries="pg_stat_statements"):
            query("CREATE EXTENSION pg_stat_statements")
            deploy(_with_store(guide), "new", creates_tables=False)
            yield guide

    def test_changing_over_and_back_keeps_passwords_roles_and_members(self, guide: Guide) -> None:
        customer = Customer()
        with serving(guide, "old"):
            users = _fill(customer)
            customer.go_live()
            users["consultant"] = customer.assign(customer.consultant)
            _accept(customer, customer.consultant)
            _accept(customer, "first-guest@agency.example", guest=True)
            holders = [Holder(email) for email in customer.members()]
            before = _snapshot(guide, customer)
            same(sorted(members(customer.org).values()),
                 ["admin"] * 2 + ["contractor"] * 2 + ["member"] * 3 + ["owner"])

        with serving(guide, "new"):
            same(_snapshot(guide, customer), before)
            for user in users.values():  # Each person now passes through the new rules.
                customer.change(user, "displayName", "Changed over")
            same(_snapshot(guide, customer), before)
            assert all(holder.gets_in() for holder in holders)
            _accept(customer, "second-guest@agency.example", guest=True)
            customer.assign(f"late@{customer.domain}")
            customer.delete(users.pop("joiner"))
            same(members(customer.org)["second-guest@agency.example"], "contractor")
            assert f"joiner@{customer.domain}" not in customer.members()
            holders = [Holder(email) for email in customer.members()]
            before = _snapshot(guide, customer)

        with serving(guide, "old"):
            for user in users.values():
                customer.change(user, "displayName", "Changed back")
            same(_snapshot(guide, customer), before)
            assert all(holder.gets_in() for holder in holders)

    def test_going_live_after_the_changeover_keeps_the_contractors(self, guide: Guide) -> None:
        customer = Customer()
        with serving(guide, "old"):
            _fill(customer)
            add_login(f"forgotten@{customer.domain}", **{customer.org: "member"})
            customer.open_return_url()
        with serving(guide, "new"):
            customer.go_live()
            customer.open_return_url()
            same({email.partition("@")[0]: role for email, role in members(customer.org).items()},
                 {"owner": "owner", "ann": "admin", "freelancer": "contractor",
                  "unverified": "admin", "shared": "member", "joiner": "member"})

    def test_a_first_sync_needs_at_most_two_more_statements_a_member(self, guide: Guide) -> None:
        kinds = ["new login", "existing login", "sitting member"]
        counts = {}
        for library in "old", "new":
            with serving(guide, library):
                counts[library] = [_statements_of_a_first_sync(kind) for kind in kinds]
        for kind, old, new in zip(kinds, counts["old"], counts["new"]):
            print(f"{kind}: {old / PEOPLE} statements with callbacks, {new / PEOPLE} with `logins`")
            assert new - old <= 2 * PEOPLE, kind


@pytest.mark.group("clients/the_django_guide_changes_over_from_callbacks")
class TestDjango(_Cases):
    framework = "django"


@pytest.mark.group("clients/the_express_guide_changes_over_from_callbacks")
class TestExpress(_Cases):
    framework = "express"
