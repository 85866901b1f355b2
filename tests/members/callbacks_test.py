"""How `Members` answers webhooks, and when and how often it calls the application back."""
import os
import re
import time
from concurrent.futures import wait

import pytest

from company import Company, attempts, sql
from rig import Application, after, calls, failing, only_in
from scim import same
from staff import Staff

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]

PEOPLE = int(os.environ.get("PEOPLE", 300))


@only_in("python")
def test_in_python_and_django_the_view_answers(app, company):
    company.app = Application(members=True, driver="django")
    _assert_answers(company, "django_webhook")
    assert "endpoint's secret" in company.app.call("django_webhook", "{}", {}, text=True)


@only_in("typescript")
def test_in_typescript_and_node_the_handler_answers(app, company):
    _assert_answers(company, "node_webhook")
    for handler in "webhook", "node_webhook":
        same(app.call(handler, " " * (4 << 20), {}), 401)
        for ends in True, False:
            same(app.call(handler, " " * ((4 << 20) + 1), {}, ends), 413)


def test_the_handler_answers(app, company):
    _assert_answers(company, "webhook")


@only_in("python")
def test_in_python_too_long_a_body_is_refused(app, company):
    same([app.call("webhook", " " * ((4 << 20) + excess), {}) for excess in (0, 1)], [401, 413])


def _assert_answers(company, handler):
    app = company.app
    company.begin()
    company.assign("ann")
    body, headers = company.webhook()
    same(app.call(handler, body + " ", headers), 401)
    sql("ALTER TABLE rollcall_items RENAME TO hidden")
    same([app.call(handler, body, headers), len(app.call("failures"))], [503, 1])
    sql("ALTER TABLE hidden RENAME TO rollcall_items")
    same([app.call(handler, body, headers), list(company.members())], [204, ["ann"]])


def test_a_failed_callback_is_rolled_back_alone_and_repeated(app, company):
    for user in company.begin("ann", "bob"):
        company.deactivate(user)
    ann = company.login("ann")
    with failing("synced", id=ann):
        app.receive(company)
    same([one["id"] for one in app.call("failures")], [ann])
    same([list(company.members()), company.call("status")["failing"]], [["ann"], [ann]])
    app.call("catch_up")
    same([company.members(), company.call("status")["failing"]], [{}, []])


def test_a_failing_or_malformed_read_of_the_members_holds_up_no_leaver(app, company):
    ann, bob = company.begin("ann", "bob")
    company.group(bob)
    company.deactivate(ann)
    with failing("members"):
        app.receive(company)
    assert app.call("failures")
    sql("""ALTER FUNCTION store_members RENAME TO with_ids;
           CREATE FUNCTION store_members(customer TEXT, args JSONB) RETURNS JSONB LANGUAGE sql
           AS $$ SELECT jsonb_set(with_ids(customer, args)::JSONB, '{0, id}', 'null') $$""")
    app.call("catch_up")
    assert re.search(r"members`.*\bids?\b", app.call("failures")[0]["error"])
    same(list(company.members()), ["bob"])


def test_going_live_is_batched_and_a_leaver_reads_few_rows(app):
    small, large = [_costs(app, count) for count in (PEOPLE // 2, PEOPLE)]
    # Each person needs eight calls of the store, and two statements for the savepoint.
    assert large["live"]["store_calls"] <= 8 * PEOPLE + 10, large
    assert large["live"]["statements"] - large["live"]["store_calls"] <= 2.4 * PEOPLE + 100, large
    assert large["live"]["rows"] <= 2.3 * small["live"]["rows"], (small, large)
    assert large["leaver"]["rows"] <= 30, large


def _costs(app, count):
    sql("TRUNCATE rollcall_accounts, rollcall_items, logins, members")
    company = Company(app)
    company.connect()
    staff = Staff(app, company, count)
    staff.assign()
    with app.counting() as live:
        start = time.monotonic()
        staff.go_live()
        wait([app.start("catch_up", company.name)])  # Unlike `result`, this has no time limit.
        live["seconds"] = round(time.monotonic() - start, 2)
    login = company.login(staff.ids[0])
    sql("TRUNCATE calls")
    with app.counting() as leaver:
        staff.deactivate(staff.ids[0])
    print(f"{count} people, going live: {live}, a leaver: {leaver}", flush=True)
    same([calls("members", "ids"), len(company.members())], [[[login]] * 2, count - 1])
    return {"live": live, "leaver": leaver}


def test_slow_joiners_are_left_to_later_transactions_and_hold_up_no_leaver(app, company):
    """The first `add_login` alone uses up the time of its transaction."""
    company.invite("ann")
    company.connect()
    ann, *_ = map(company.assign, ["ann", "bob", "eve", "kim"])
    company.deliver()
    company.go_live()
    with after("add_login", "PERFORM pg_sleep(3.1) WHERE currval('creations') = 1"):
        same([len(company.deliver()), len(company.pending())], [2, 2])
    company.deactivate(ann)
    assert "ann" not in company.deliver()
    same([company.run_timer(), attempts("creations")], [["bob", "eve", "kim"], 3])


def test_slow_joiners_of_a_live_customer_hold_up_no_leaver_in_their_batch(app, company):
    [ann] = company.begin("ann")
    for person in "bob", "eve", "kim":
        company.assign(person)
    company.deactivate(ann)
    with after("add_login", "PERFORM pg_sleep(3.1) WHERE currval('creations') = 2"):
        same([company.deliver(), company.pending()], [["bob"], ["eve", "kim"]])
    same(company.catch_up(), ["bob", "eve", "kim"])


def test_a_decline_repeats_nobodys_callback(app, company):
    for number in 1, 2, 3:
        company.squat(f"taken{number}")
    company.begin("ann", "taken1", "bob", "taken2")
    same([attempts("searches"), attempts("admissions")], [4, 2])
    for person in "eve", "taken3", "kim":
        company.assign(person)
    same(company.deliver(), ["ann", "bob", "eve", "kim"])
    same([attempts("searches"), attempts("admissions")], [3, 2])


def test_a_leavers_login_is_never_admitted_for_the_next_holder_of_its_email(app, company):
    [ann] = company.begin("ann")
    login = company.login("ann")
    company.rename(ann, "gone")
    company.deactivate(ann)
    company.deliver()
    attempts("admissions")
    company.assign("bob")
    company.assign("ann", externalId="another")
    same([company.deliver(), company.run_timer(), attempts("admissions")], [["bob"], ["bob"], 1])
    same(company.waiting(), [["ann", login, False]])


def test_two_joiners_of_one_batch_cannot_share_a_login(app, company):
    company.begin()
    for person in "ann", "bob":
        company.assign(person, emails=[{"value": "shared@x.example"}])
    same([company.deliver(), attempts("admissions")], [["shared"], 1])
    same(company.waiting(), [["shared", company.login("shared"), False]])
