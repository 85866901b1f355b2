"""The job confirms that leavers are out, but only what it has checked."""
import time
from collections.abc import Callable

import pytest

from company import Company, Gateway, ctl, rows_with, sql, undone
from rig import after, claims, failing
from scim import same
from vendor import ask

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]


def _after_list(action: Callable[[], object]) -> Gateway:
    return Gateway(after=lambda path: "/access-list" in path and action())


def _begin(company: Company, *people: str) -> list[str]:
    users = company.begin(*people)
    company.catch_up()
    company.assert_confirmed()
    return users


def _assert_remaining(company: Company) -> None:
    report = company.report()
    same([report["remaining"], bool(report["unconfirmed_since"])], [1, True])


def test_one_run_removes_and_confirms_a_leaver_whose_webhook_is_late(company):
    ann, _ = _begin(company, "ann", "bob")
    company.deactivate(ann)
    assert company.report()["unconfirmed_since"]
    same(company.run_timer(), ["bob"])
    company.assert_confirmed()


def test_nothing_is_reported_if_the_option_is_off(company):
    gateway = Gateway(report=False)
    company.app = gateway.app
    company.begin("ann")
    company.run_timer()
    company.call("disconnect")
    company.call("forget")
    assert not [path for path in gateway.paths if "/report" in path]


def test_a_quiet_turn_only_reads_the_report_and_the_domains(company):
    _begin(company, "ann")
    gateway = Gateway()
    gateway.app.call("catch_up")
    same(gateway.paths, [f"{company.root}/report", f"{company.root}/domains"])


def test_owners_and_unverified_members_are_counted_and_do_not_prevent_a_confirmation(company):
    company.invite("owner", "owner")
    company.invite("unverified", verified=False)
    company.invite("named")
    company.connect()
    company.deliver()
    company.catch_up()
    company.assert_confirmed(unmanaged=3)
    company.assign("named", externalId=claims("named")["email"])
    company.go_live_with("ann")
    company.catch_up()
    company.assert_confirmed(unmanaged=2)
    company.expel("unverified")
    company.run_timer()
    company.assert_confirmed(unmanaged=1)


def test_a_joiner_during_each_comparison_does_not_prevent_a_confirmation(company):
    joiners = ["cy", "di"]
    gateway = _after_list(lambda: [company.assign(joiners.pop()), company.deliver()])
    for user in _begin(company, "ann", "bob"):
        company.deactivate(user)
        newest = company.report()["newest"]
        gateway.app.call("catch_up")
        company.assert_confirmed(sequence=newest)
    same(list(company.members()), ["cy", "di"])


def test_a_leaver_after_the_list_stays_unconfirmed(company):
    ann, bob = _begin(company, "ann", "bob")
    company.deactivate(ann)
    _after_list(lambda: company.deactivate(bob)).app.call("catch_up")
    same(list(company.members()), ["bob"])
    assert company.report()["unconfirmed_since"]


def test_a_failed_role_update_does_not_prevent_a_confirmation(app, company):
    ann, bob = _begin(company, "ann", "bob")
    company.map_bakers(bob)
    company.deactivate(ann)
    with failing("synced", open=True):
        app.receive(company)
        app.call("catch_up")
        company.reports(failing=[company.login("bob")])
    company.assert_confirmed()


def test_a_leaver_who_is_invited_again_remains_until_the_removal_works(app, company):
    ann, _ = _begin(company, "ann", "bob")
    company.deactivate(ann)
    company.deliver()
    company.run_timer()
    company.invite("ann")
    with failing("synced", open=False):
        app.call("catch_up")
    assert app.call("failures")
    _assert_remaining(company)
    same(company.run_timer(), ["bob"])
    company.assert_confirmed()


def test_a_failed_removal_remains_although_the_store_omits_the_leaver(app, company):
    company.deactivate(*_begin(company, "ann"))
    with failing("synced", open=False):
        app.receive(company)
        company.expel("ann")  # A suspended member whom `members` omits looks the same.
        app.call("catch_up")
    assert app.call("failures")
    _assert_remaining(company)
    company.run_timer()
    company.assert_confirmed()


def test_nothing_is_called_for_a_leaver_whom_the_store_has_omitted_before(company):
    [ann] = _begin(company, "ann")
    company.expel("ann")
    company.deactivate(ann)
    with failing("synced"):
        company.deliver()
        company.run_timer()
    company.assert_confirmed()


def test_a_leaver_whom_the_comparison_finds_is_reported_out_of_turn(app, company):
    company.deactivate(*_begin(company, "ann"))
    company.deliver()
    company.run_timer()
    sql("INSERT INTO rollcall_customers SELECT '0-' || n, '{}' FROM generate_series(1, 110) n")
    company.invite("ann")
    with failing("synced", open=False):
        app.call("catch_up")
    assert app.call("failures")
    _assert_remaining(company)


def test_a_callback_that_removes_nobody_is_not_believed(app, company):
    company.deactivate(*_begin(company, "ann"))
    undo = "INSERT INTO members SELECT account ->> 'customer', (account ->> 'id')::INT, 'member'"
    with after("synced", undo):
        app.call("catch_up")
    _assert_remaining(company)


def test_the_list_shows_a_leaver_whom_the_tables_have_missed(company):
    company.deactivate(*_begin(company, "ann"))
    sql("""UPDATE rollcall_customers SET data = jsonb_set(data::JSONB, '{sequence}', %s)""",
        str(company.report()["newest"]))
    same(company.run_timer(), ["ann"])
    _assert_remaining(company)


def test_a_failed_comparison_reports_nothing(app, company):
    company.deactivate(*_begin(company, "ann"))
    company.deliver()
    before = company.report()
    with failing("members"):
        app.call("catch_up")
    same([len(app.call("failures")), company.report()], [1, before])


@pytest.mark.parametrize("route, answered", [("/report", 0), ("/access-list", 0), ("/report", 1)])
def test_a_failed_request_is_ignored_and_not_repeated(company, route, answered):
    def count() -> int:
        return sum(route in path for path in gateway.paths)

    company.deactivate(*_begin(company, "ann"))
    before = company.report()
    gateway = Gateway(lambda path: route in path and count() > answered and 503)
    company.app = gateway.app
    same([company.run_timer(), count(), company.report()], [[], answered + 1, before])


def test_a_slow_list_is_confirmed_and_keeps_no_other_customers_leaver_waiting(app):
    def delay(path: str) -> None:
        if path.startswith(f"{slow.root}/access-list"):
            seen.append(list(other.members()))
            time.sleep(5.5)  # `status` would give up after five seconds.

    slow, other = Company(app), Company(app)
    slow.deactivate(*_begin(slow, "ann"))
    other.deactivate(*_begin(other, "bob"))
    seen: list[list[str]] = []
    Gateway(delay).app.call("catch_up")
    same(seen, [[]])
    slow.assert_confirmed()
    other.assert_confirmed()


def test_the_directory_is_listed_outside_transactions(company):
    company.begin("ann")
    waiting = "SELECT pid FROM pg_stat_activity WHERE state = 'idle in transaction'"
    seen = []
    _after_list(lambda: seen.append(sql(waiting))).app.call("catch_up")
    same(seen, [[]])


@pytest.mark.parametrize("call", ["disconnect", "forget"])
def test_the_end_of_provisioning_is_reported_and_awaits_no_confirmation(company, call):
    ann, bob = _begin(company, "ann", "bob")
    company.deactivate(ann)
    company.call(call)
    company.deactivate(bob)
    same(company.run_timer(), ["ann", "bob"])
    same([company.report()["connected"], company.report()["unconfirmed_since"]], [False, None])


def _lose_disconnect(company: Company) -> Gateway:
    """Returns the gateway, which answers nothing but 503. The rehearsal may resume."""
    company.match("ann")
    company.catch_up()
    down = Gateway(lambda path: 503)
    down.app.call("disconnect", company.name)
    company.reports(state="off")
    same(company.report()["connected"], True)
    return down


@pytest.mark.parametrize("job", ["run_timer", "catch_up"])
def test_the_job_repeats_a_lost_disconnect_until_it_is_acknowledged(company, job):
    _lose_disconnect(company).app.call("catch_up")
    getattr(company, job)()
    same(company.report()["connected"], False)
    later = Gateway()
    later.app.call("catch_up")
    same(later.paths, [])


def test_a_lost_disconnect_of_a_deleted_directory_is_given_up(company):
    _lose_disconnect(company)
    company.delete_directory()
    gateway = Gateway()
    for _ in range(2):
        gateway.app.call("catch_up")
    same(gateway.paths, [f"{company.root}/report"])


def test_a_restored_lost_disconnect_does_not_silence_a_later_connection(company):
    _lose_disconnect(company)
    with undone():
        company.connect()
        company.run_timer()
    company.run_timer()
    company.reports(state="off")
    same(company.report()["connected"], True)


def test_a_restore_that_undoes_connect_does_not_silence_the_alarm(company):
    [ann] = company.match("ann")
    company.catch_up()
    company.call("disconnect")
    with undone():
        company.connect()
        company.run_timer()
    company.deactivate(ann)
    company.run_timer()
    assert company.report()["unconfirmed_since"]


def test_forget_passes_a_lost_disconnect_to_failed_and_stores_nothing(company):
    _lose_disconnect(company)
    app = Gateway(lambda path: "/report" in path and 503).app
    same(app.call("forget", company.name), False)
    same([one["customer"] for one in app.call("failures")], [company.name])
    same(rows_with(company.name), [])


@pytest.mark.parametrize("route, number", [("/access-list", 1), ("/report", 2)])
def test_a_running_job_does_not_undo_the_report_of_disconnect(company, route, number):
    def disconnect(path: str) -> None:
        if route in path and sum(route in one for one in gateway.paths) == number:
            company.call("disconnect")

    company.begin("ann")
    gateway = Gateway(disconnect)
    gateway.app.call("catch_up")
    same(company.report()["connected"], False)


def test_another_applications_disconnection_stops_no_removal(company):
    company.deactivate(*_begin(company, "ann"))
    ask(409, "PUT", f"{company.root}/report", {"connected": False})
    ask(204, "DELETE", f"{company.root}/warnings/application")
    ask(204, "PUT", f"{company.root}/report", {"connected": False})
    same(company.run_timer(), [])
    company.assert_confirmed()


def test_the_removals_before_a_freeze_are_confirmed(company):
    company.deactivate(*_begin(company, "ann"))
    ctl("directory", "freeze", company.name)
    same(company.run_timer(), [])
    company.assert_confirmed()


def test_another_directory_of_the_same_name_gets_no_report(company):
    _begin(company, "ann")
    company.replace_directory()
    same([company.run_timer(), company.report()["connected"]], [["ann"], None])
