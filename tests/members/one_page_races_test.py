"""The code of the guides races the application's own writes, on PostgreSQL.

Each test keeps a write uncommitted until the library waits for it, so the order is always the same.
The tests of a framework share one application."""
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from one_page_app import Guide, add_login, deployed, members, request, serving, status
from one_page_customers import Customer, Holder, live_customer
from postgres import query
from scim import patch_body, same
from vendor import ask
from waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients")]

BLOCKED = "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
SIGN_UP = "INSERT INTO logins (email, name, verified) VALUES (%s, 'Rival', %s)"


def _race(statement: str, values: list[object], *calls: Callable[[], Any]) -> list[Any]:
    """Commits the statement once each call has caused a wait, and returns the calls' results."""
    import psycopg2  # pytest also imports this module on machines that lack the driver.
    with ThreadPoolExecutor(len(calls)) as pool, closing(psycopg2.connect("")) as db:
        db.cursor().execute(statement, values)
        running = [pool.submit(call) for call in calls]
        wait_until(lambda: query(BLOCKED) == [len(calls)])
        db.commit()
        return [one.result() for one in running]


def _retry_after_a_duplicate() -> None:
    """The unique index on the email fails the webhook's step, which is then repeated.

    The library reports that error only if it leaves the step to the job."""
    [endpoint] = ask(200, "GET", "/webhooks")
    wait_until(lambda: ask(200, "GET", f"/webhooks/{endpoint['id']}")["waiting"] == 0)
    errors = Path("errors")
    if "duplicate key" in errors.read_text():
        errors.write_text("")
    request("POST", "/timer")


def _assign(customer: Customer, email: str) -> None:
    """Unlike `Customer.assign`, this does not await the webhook."""
    body = {"userName": email, "externalId": "racing"}
    ask(201, "POST", f"{customer.path}/scim/v2/Users", body, customer.provider)


def _logins(customer: Customer) -> dict[str, bool]:
    """Returns whether each email in the customer's domain is verified."""
    sql = "SELECT json_object_agg(email, verified) FROM logins WHERE email LIKE %s"
    return query(sql, f"%@{customer.domain}")[0]


class _Cases:
    framework: str

    @pytest.fixture(scope="class", autouse=True)
    @classmethod
    def guide(cls, own_cluster: None) -> Iterator[Guide]:
        guide = Guide(cls.framework, None)
        with deployed(guide, "new"), serving(guide, "new"):
            yield guide

    def test_two_acceptances_give_one_membership(self) -> None:
        customer = live_customer()
        login = add_login(customer.ann)
        clicks = [lambda: customer.refusal(customer.ann, guest=True)] * 2
        refusals = _race("UPDATE logins SET name = name WHERE id = %s", [login], *clicks)
        assert set(refusals) == {None, "member"}
        same(query("SELECT role FROM memberships WHERE login = %s", login), ["contractor"])

    def test_an_acceptance_does_not_verify_an_email_that_is_typed_meanwhile(self) -> None:
        customer = live_customer()
        login = add_login(customer.ann)
        change = "UPDATE logins SET email = %s, verified = false WHERE id = %s"
        refusals = _race(change, [f"boss@{customer.domain}", login],
                         lambda: customer.refusal(customer.ann, guest=True))
        same([refusals, _logins(customer)], [[None], {customer.ann: True}])

    def test_a_creation_joins_the_login_that_another_customer_creates(self, guide: Guide) -> None:
        customer = live_customer()
        _race(SIGN_UP, [customer.ann, True], lambda: _assign(customer, customer.ann))
        _retry_after_a_duplicate()
        same([customer.members(), _logins(customer)], [[customer.ann], {customer.ann: True}])
        same(status(guide, customer.org)["failing"], [])

    def test_a_creation_does_not_admit_a_stranger_who_signs_up(self, guide: Guide) -> None:
        customer = live_customer()
        _race(SIGN_UP, [customer.ann, False], lambda: _assign(customer, customer.ann))
        _retry_after_a_duplicate()
        same([customer.members(), _logins(customer)], [[], {customer.ann: False}])
        same([one["email"] for one in status(guide, customer.org)["waiting"]], [customer.ann])

    def test_a_rename_yields_to_a_sign_up(self, guide: Guide) -> None:
        customer = live_customer()
        user = customer.assign(customer.ann)
        ann = Holder(customer.ann)
        anna = f"anna@{customer.domain}"
        rename = patch_body(("replace", "userName", anna))
        _race(SIGN_UP, [anna, False], lambda: ask(200, "PATCH", user, rename, customer.provider))
        _retry_after_a_duplicate()
        same(_logins(customer), {customer.ann: True, anna: False})
        same([customer.members(), status(guide, customer.org)["failing"]], [[customer.ann], []])
        assert ann.gets_in()

    def test_a_new_role_does_not_demote_a_new_owner(self) -> None:
        customer = live_customer()
        user = customer.assign(customer.ann)
        body = {"displayName": "Admins", "members": [{"value": user.rpartition("/")[2]}]}
        group = ask(201, "POST", f"{customer.path}/scim/v2/Groups", body, customer.provider)
        same(members(customer.org), {customer.ann: "member"})
        mapping = f"{customer.path}/mappings/{group['id']}"
        _race("UPDATE memberships SET role = 'owner' WHERE org = %s", [customer.org],
              lambda: ask(200, "PUT", mapping, {"roles": ["admin"]}))
        same(members(customer.org), {customer.ann: "owner"})


class TestDjango(_Cases):
    framework = "django"


class TestExpress(_Cases):
    framework = "express"
