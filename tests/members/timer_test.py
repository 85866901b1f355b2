"""`Members.catch_up` reaches every customer, and applies the events whose webhooks are late."""
import itertools

import pytest

from company import Company, Gateway, attempts, ctl, renaming, rows_with, slow_searches, sql
from rig import Application, calls, failing, numbers
from scim import same
from staff import Staff
from waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


def test_catching_up_compares_in_a_stored_turn(app, company):
    """The first of eleven customers has 5,000 members."""
    names = [f"c{number:02}" for number in range(11)]
    sql("""
        INSERT INTO rollcall_customers SELECT unnest(%s), '{"connected": true, "live": true}';
        INSERT INTO logins (id) SELECT generate_series(1, 5000);
        INSERT INTO members SELECT 'c00', id, 'member' FROM logins;
        INSERT INTO rollcall_accounts (customer, id, data) SELECT org, login,
            json_build_object('customer', org, 'id', login::text, 'open', true)
        FROM members""", names)
    app.call("catch_up")
    same(calls("members", "customer"), names[:2])
    Application(members=True).call("catch_up")
    same(calls("members", "customer"), names + names[:1])


def test_customers_without_work_share_the_search_for_it(app, language):
    """A search for each customer would add 400 statements, and 800 with Python's transactions."""
    sql("INSERT INTO rollcall_customers SELECT 'c' || n, '{}' FROM generate_series(1, 200) n")
    app.call("catch_up")
    with app.counting() as cost:
        app.call("catch_up")
    assert cost["statements"] < (1500 if language == "python" else 600), cost


def test_without_webhooks_all_leavers_go_and_one_who_returned_stays(app, company):
    _, returned, *leavers = company.begin("ann", "returned", *range(130))
    same(len(company.run_timer()), 132)
    login = company.login("returned")
    company.deactivate(returned)
    ways = itertools.cycle([company.deactivate, company.delete, company.erase])
    for leave, user in zip(ways, leavers):
        leave(user)
    company.reactivate(returned)
    same([company.run_timer(), company.login("returned")], [["ann", "returned"], login])
    company.assert_clean()
    same(company.deliver(), ["ann", "returned"])


def test_a_leaver_of_the_rehearsal_goes_with_a_second_login(app, company):
    company.invite("ann")
    company.connect()
    ann = company.assign("ann")
    company.rename(ann, "anna")
    company.deliver()
    company.invite("anna")
    company.run_timer()
    company.deactivate(ann)
    same(company.run_timer(), [])


def test_late_webhooks_readmit_no_leaver_until_the_return(app, company):
    [ann] = company.begin("ann")
    login = company.login("ann")
    company.patch(ann, ("replace", "displayName", "Anna"))
    earlier = company.webhook()
    company.deactivate(ann)
    same(company.catch_up(), [])
    app.call("receive", *earlier)
    same(company.members(), {})
    company.reactivate(ann)
    same([company.run_timer(), company.deliver(), company.login("ann")], [["ann"], ["ann"], login])


def test_late_webhooks_change_nothing_that_the_timer_has_applied(app, company):
    company.invite("ann")
    company.connect(settings={"default_role": "baker"})
    company.assign("ann")
    company.assign("bob")
    company.go_live()
    company.run_timer()
    before = company.members()
    same({person: row["role"] for person, row in before.items()}, {"ann": "baker", "bob": "baker"})
    attempts("admissions")
    company.deliver()
    same([company.members(), attempts("admissions")], [before, 0])


def test_a_paused_customer_and_a_missing_directory_are_left_alone(app, company):
    paused = Company(app)
    [bob] = paused.begin("bob")
    paused.call("disconnect")
    paused.deactivate(bob)
    company.begin("ann")
    company.delete_directory()
    same([company.run_timer(), list(paused.members())], [["ann"], ["bob"]])


def test_a_directory_with_another_time_of_creation_is_left_alone(app, company):
    """The URL leads to another cluster, where the same name and id belong to somebody else."""
    [ann] = company.begin("ann")
    other = Company(app)
    assert ann in other.begin(*range(5))
    other.deactivate(ann)
    misled = Gateway(route=lambda path: path.replace(company.name, other.name)).app
    misled.call("catch_up", company.name)
    same([list(company.members()), misled.call("status", company.name)["failing"]], [["ann"], []])


def test_an_owners_login_does_not_pass_on_while_webhooks_are_late(app, company):
    login = company.invite("ann", "owner")
    company.begin()
    company.delete(company.assign("ann"))
    company.assign("ann", externalId="another")
    company.run_timer()
    same([company.deliver(), company.waiting()], [[], [["ann", login, False]]])


def _run_timer_around(company, part, change):
    """Makes the change while the answer for a path with this part is under way, or else later."""
    def interfere(path):
        if part in path and changes:
            changes.pop()()

    changes = [change]
    timer = Gateway(after=interfere).app
    timer.call("catch_up", company.name)
    same(timer.call("failures"), [])
    interfere(part)


def test_a_person_who_is_erased_during_the_timer_stays_erased(app, company):
    def erase():
        company.erase(zelda)
        company.deliver()

    company.begin()
    for part, returns in itertools.product(["/events", "/access"], [False, True]):
        zelda = company.assign(f"zelda{next(numbers)}")
        company.deliver()
        company.deactivate(zelda)
        if returns:
            company.reactivate(zelda)
        _run_timer_around(company, part, erase)
        same([company.members(), rows_with("zelda")], [{}, []])


def test_a_person_who_returns_during_the_timer_gets_in(app, company):
    def come_back():
        nonlocal ann
        if leave == company.delete:
            ann = company.assign("ann")
        else:
            company.reactivate(ann)
        if is_delivered:
            company.deliver()

    [ann] = company.begin("ann")
    for leave, (part, is_delivered) in itertools.product(
            [company.delete, company.deactivate],
            [("/events", False), ("/access", False), ("/access", True)]):
        leave(ann)
        _run_timer_around(company, part, come_back)
        same([company.deliver(), company.run_timer()], [["ann"], ["ann"]])


def test_a_rehearsal_that_the_timer_overtakes_admits_only_the_right_people(app, company):
    company.connect()
    ann = company.assign("ann", externalId="wrong")
    ctl("directory", "release-keys", company.name)
    company.patch(ann, ("replace", "externalId", "key-ann"))
    company.delete(company.assign("tester"))
    company.go_live()
    same([company.run_timer(), company.deliver()], [["ann"], ["ann"]])
    same(calls("synced", "user_key"), ["key-ann"])


def test_a_return_brings_no_former_team_back(app, company):
    [ann] = company.begin("ann")
    company.group(ann)
    company.deliver()
    company.deactivate(ann)
    company.run_timer()
    sql("TRUNCATE calls")
    company.reactivate(ann)
    company.run_timer()
    company.deliver()
    same([calls("synced", "groups"), company.members()["ann"]["groups"]], [[[]], []])


def test_renames_that_the_timer_overtakes_keep_their_order(app, company):
    bob, ann = company.begin("bob", "ann")
    logins = [company.login("ann"), company.login("bob")]
    with renaming():
        company.rename(ann, "anna")
        company.rename(bob, "ann")
        company.run_timer()
        company.deliver()
    same([company.login("anna"), company.login("ann")], logins)


def _with_leavers(app, count):
    """Returns companies whose only member has left, without a webhook."""
    companies = [Company(app) for _ in range(count)]
    for company in companies:
        company.deactivate(*company.begin("ann"))
    return companies


def _fail_to_remove(company):
    with failing("synced"):
        company.app.receive(company)
    assert company.app.call("failures") and company.members()


def _is_empty_within_ten_calls(start_timer, companies):
    for _ in range(10):
        start_timer().call("catch_up")
        if not any(company.members() for company in companies):
            return True
    return False


def test_ten_calls_in_new_processes_reach_every_customer(app):
    assert _is_empty_within_ten_calls(lambda: Application(members=True), _with_leavers(app, 12))


def test_unanswered_customers_keep_the_timer_from_no_other(app):
    def refuse(path):
        return None if any(one.name in path for one in answered) else 502

    answered = _with_leavers(app, 8)[3::4]
    assert _is_empty_within_ten_calls(lambda: Gateway(refuse).app, answered)


def test_failed_callbacks_are_repeated_before_any_request(app):
    *_, last = _with_leavers(app, 3)
    _fail_to_remove(last)
    seen = []
    Gateway(lambda path: seen.append(last.members())).app.call("catch_up")
    same(seen[:1], [{}])


def test_a_refused_token_is_reported_once_and_stops_no_callback(app):
    for status in 401, 403:
        *_, last = _with_leavers(app, 3)
        _fail_to_remove(last)
        timer = Gateway(lambda path: status).app
        timer.call("catch_up")
        same([len(timer.call("failures")), last.members()], [1, {}])


def test_declined_people_are_asked_again_only_by_a_timer_with_an_empty_queue(app, company):
    """The webhook of going live leaves some of these people in the queue."""
    company.connect()
    for number in range(120):
        company.squat(number)
        company.assign(number)
    company.deliver()
    company.go_live_with()
    queued = len(company.pending())
    assert 0 < queued < 120, queued
    attempts("searches")
    asked = []
    for step in company.run_timer, company.catch_up, company.run_timer:
        step()
        asked.append(attempts("searches"))
    same(asked, [queued + 120, 0, 120])  # The first run also finds each reason for its report.


def test_a_call_for_one_customer_asks_again_unless_a_call_for_all_has_run_lately(app, company):
    def asked():
        attempts("searches")
        other_process.call("catch_up", company.name)
        return attempts("searches")

    other_process = Application(members=True)
    company.squat("ann")
    company.begin("ann")
    same([asked(), asked()], [2, 1])  # The first call also finds the reason for its report.
    for minutes in -6, 600:
        company.run_timer()
        same(asked(), 0)
        sql("""UPDATE rollcall_items SET data = json_build_object(
                   'time_ms', (data::json ->> 'time_ms')::bigint + %s) WHERE kind = 'run'""",
            minutes * 60_000)
        same(asked(), 1)


def test_overlapping_timers_reach_a_later_customers_leaver(app, company):
    """Another timer starts whenever the library has declined a quarter of the people."""
    company.connect()
    staff = Staff(app, company, 800)
    for person in staff.ids:
        company.squat(person)
    staff.provision()
    later = Company(app)
    later.invite("ann")
    later.deactivate(*later.begin("ann"))
    _fail_to_remove(later)
    attempts("searches")
    timers = []
    with slow_searches(0.0001):
        while later.members():
            assert len(timers) < 10, "no timer has reached the leaver"
            timers.append(app.start("catch_up"))
            wait_until(lambda: timers[-1].done() or not later.members()
                       or sql("SELECT last_value FROM searches")[0][0] >= 200 * len(timers))
        for timer in timers:
            timer.result()


def test_a_leaver_whose_callback_fails_holds_up_no_other(app, company):
    for user in company.begin("ann", "bob"):
        company.deactivate(user)
    ann = company.login("ann")
    with failing("synced", id=ann):
        app.call("catch_up")
    assert {one["id"] for one in app.call("failures")} == {ann}
    same(list(company.members()), ["ann"])
    same(company.run_timer(), [])


def test_a_person_who_was_sent_again_stays_until_leaving_again(app, company):
    company.delete(*company.begin("ann"))
    ann = company.assign("ann")
    same(company.run_timer(), ["ann"])
    company.deactivate(ann)
    same([company.run_timer(), company.deliver()], [[], []])
