"""Neither a member's name nor other people's declined accounts make the library skip a person."""
import json

import pytest

from company import Gateway, attempts, slow_searches, sql
from rig import OKTA, Application, Customer, calls, claims
from scim import request, same
from staff import Staff

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]

NAMES = {"long": "x" * 1025, "wide": "\u00e9" * 513, "huge": "x" * 100_000, "empty": "",
         "blank": " \t", "control": "a\x01\n\x7f", "nul": "a\0b", "high": "a\ud800",
         "low": "\udc00a", "number": 7, "reserved": "user-1", "longest": "x" * 1024, "ann": "Ann"}


def _give_names(names):
    """Lets `members` return these names. The type JSON keeps escapes that JSONB would refuse."""
    sql("""
        CREATE TABLE names (email TEXT, name JSON);
        ALTER FUNCTION store_members RENAME TO unnamed;
        CREATE FUNCTION store_members(customer TEXT, args JSONB) RETURNS JSON LANGUAGE sql AS $$
            SELECT coalesce(json_agg(named), '[]') FROM (
                SELECT * FROM json_to_recordset(unnamed(customer, args))
                    one (id INT, email TEXT, verified BOOL, staff BOOL, roles JSON)
                LEFT JOIN names USING (email)) named $$""")
    for person, name in names.items():
        sql("INSERT INTO names VALUES (%s, %s)", claims(person)["email"], json.dumps(name))


def _announced(customer):
    users = request("GET", f"{customer.root}/access-list").json["users"]
    return {one["user"]["email"].split("@")[0]: one["user"]["name"] for one in users}


@pytest.mark.parametrize("call", ["connect", "run_timer"])
def test_a_member_is_announced_whatever_its_name(company, call):
    _give_names(NAMES)
    company.connect()
    for person in NAMES:
        company.invite(person)
    getattr(company, call)()
    announced = _announced(company)
    same([announced["ann"], announced["longest"]], ["Ann", NAMES["longest"]])
    company.assert_going_live_removes(*NAMES)


def test_a_member_with_a_refused_name_is_matched_and_keeps_its_login(company):
    _give_names(NAMES)
    company.rehearse("wide")
    login = company.login("wide")
    assert set(calls("synced", "name")) <= {NAMES["wide"]}
    user = company.assign("wide", displayName="wide@x.example")
    company.go_live_with()
    same(calls("synced", "name")[-1], "wide@x.example")
    same(company.login("wide"), login)
    company.deactivate(user)
    same(company.deliver(), [])


def test_a_refusal_that_does_not_concern_the_name_is_not_repeated(company):
    _give_names(NAMES)
    company.connect()
    company.invite("ann")
    gateway = Gateway(lambda path: path.endswith("/users") and 409)
    gateway.app.call("catch_up")
    same(gateway.paths.count(f"{company.root}/users"), 1)


def test_the_class_rollcall_leaves_out_only_the_account_whose_email_is_refused(app):
    rollcall, customer = Application(), Customer()
    rollcall.call("add", customer.name, "1", email="wide@x.example", name=NAMES["wide"])
    rollcall.call("add", customer.name, "2", email="no email", name="Bob")
    same(list(rollcall.call("connect", customer.name, **OKTA)), ["2"])
    same(_announced(customer), {"wide": "wide@x.example"})


@pytest.mark.parametrize("count, seconds", [(120, 0), (2, 3.1)])
def test_one_run_gets_past_more_declined_people_than_a_transaction_asks_for(company, count,
                                                                            seconds):
    company.connect()
    staff = Staff(company.app, company, count + 1)
    first, *_, last = staff.ids
    for person in staff.ids:
        company.squat(person)
    staff.provision()
    # On a busy machine, a webhook runs out of time and queues the remaining people. This run
    # empties that queue, because the timer retries declined people only if the queue is empty.
    same(company.run_timer(), [])
    sql("UPDATE logins SET verified = true WHERE email = %s", claims(last)["email"])
    attempts("searches")
    with slow_searches(seconds, claims(first)["email"]):
        same(company.run_timer(), [last])
    same(attempts("searches"), count + 1)
