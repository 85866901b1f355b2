"""Reports: rule 16 of app/clients/mirror/README.md. The last test moves the clock."""
import itertools
import os
from datetime import timedelta
from pathlib import Path
from threading import Event

import pytest

import server
from customer import Customer
from harness import STACK, down, up
from job import Refused, raises
from scim import request, same
from server import api, before, last_index, response
from shifted import shift_programs
from takeovers import Silent
from waiting import wait_until
from web import bearer


def counts(c: Customer, remaining: int = 0, unmanaged: int = 0) -> None:
    report = c.report()
    same([report["remaining"], report["unmanaged"], c.is_confirmed()],
         [remaining, unmanaged, remaining == 0])


def is_warned(c: Customer) -> bool:
    return any(one["kind"] == "application" for one in api("GET", c.root)["warnings"])


def test_a_quiet_run_only_reads(c: Customer) -> None:
    def is_quiet() -> bool:
        entries = last_index()
        c.run(url=url)
        return last_index() == entries

    writes = itertools.count()
    c.invite("ann")
    c.connect()
    c.join("bob")
    for begin in c.run, c.go_live:
        begin()
        c.run()
        with before("^(?!GET)", lambda: next(writes)) as url:
            wait_until(is_quiet)  # The server may still be noting earlier requests.
    same(next(writes), 0)


def test_nothing_is_reported_if_the_option_is_off(c: Customer) -> None:
    requests = itertools.count()
    c.connect()
    with before("/report", lambda: next(requests)) as url:
        c.run(url=url, without="report")
        c.jobs[0].call("disconnect", c.org, url=url, without="report")
    same([next(requests), c.report()["connected"]], [0, None])


def test_owners_and_unverified_members_are_only_counted(c: Customer) -> None:
    c.begin("ann")
    c.invite("boss", "owner")
    c.invite("unverified", verified=False)
    c.leave("ann")
    assert not c.is_confirmed()
    c.run()
    counts(c, unmanaged=2)


def test_changes_during_each_run_delay_no_confirmation(c: Customer) -> None:
    c.begin("ann", "bob")
    numbers = itertools.count()
    for name in "ann", "bob":
        c.leave(name)
        with before("/events", lambda: c.join(f"new{next(numbers)}")) as url:
            c.run(url=url)
        counts(c)


def test_somebody_who_leaves_during_a_run_is_not_confirmed(c: Customer) -> None:
    c.begin("ann", "bob")
    c.leave("ann")
    with before("/events", lambda: c.leave("bob")) as url:
        c.ends_with("owner", "bob", url=url)
    assert not c.is_confirmed()
    c.run()
    counts(c)


def test_a_failed_change_of_roles_delays_no_confirmation(c: Customer) -> None:
    c.begin("ann", "bob")
    c.leave("ann")
    c.idp.set_groups(c.people["bob"], ["Admins"])
    c.run(watch=lambda key, **_: key and "fail")
    c.reports(failing=["bob"])
    counts(c)


def test_a_run_whose_time_is_up_still_confirms(c: Customer) -> None:
    c.begin("ann")
    c.leave("ann")
    c.run(budget=1e-9)
    counts(c)


def test_a_failed_removal_remains_even_if_list_omits_the_member(c: Customer) -> None:
    c.shop.expel(c.org, c.begin("ann", "bob")["bob"].login)
    c.leave("ann", "bob")
    for _ in range(2):
        c.run(watch=lambda login, **_: login and "fail")
        counts(c, remaining=2)
    c.run()
    counts(c)
    c.run(watch=Silent(c.invite("ann")))
    counts(c, remaining=1)


def test_an_incomplete_run_reports_nothing(c: Customer) -> None:
    login = c.begin("ann")["ann"].login
    c.leave("ann")
    stored = c.report()
    for route in "/access-list", "/events", r"/access\?":
        with before(route, lambda: response({}, 503)) as url, raises(Refused, "503"):
            c.run(url=url)
    with raises(Refused, "the test makes"):
        c.run(watch=Silent(login, lambda: "fail"))
    same(c.report(), stored)


def test_an_overtaken_run_does_not_replace_a_later_report(c: Customer) -> None:
    def overtake() -> None:
        c.jobs[1].call("catch_up", c.org, Silent(c.invite("ann")))

    c.begin("ann")
    c.leave("ann")
    c.run(without="report")
    with before("/events", overtake) as url:
        c.run(url=url)
    counts(c, remaining=1)


def test_a_failed_request_is_not_repeated_and_holds_up_nobody(c: Customer) -> None:
    c.begin()
    failures = [response({}, 503), response({}, 403), response(b"<html>"), response([]),
                response({"newest": "1"})]
    for number, (method, failure) in enumerate(itertools.product(["GET", "PUT"], failures)):
        answers = [failure]
        c.join(f"p{number}")
        with before(f"{method} .*/report", answers.pop) as url:
            c.ends_with("owner", f"p{number}", url=url)
        same(answers, [])
        c.leave(f"p{number}")
    with before("/report", lambda: failures[0]) as url:
        c.jobs[0].call("disconnect", c.org, url=url)
    c.run()
    same(c.status["state"], "off")


@pytest.mark.parametrize("method, status, is_logged", [
    ("GET", 403, True), ("GET", 404, True), ("PUT", 403, True), ("PUT", 404, True),
    ("PUT", 409, False)])
def test_a_refusal_is_logged_unless_a_newer_report_causes_it(c: Customer, method: str, status: int,
                                                             is_logged: bool) -> None:
    answers = [response({"status": status}, status)]
    c.begin("ann")
    c.leave("ann")
    with before(f"{method} .*/report", answers.pop) as url:
        c.ends_with("owner", url=url)
    same([answers, c.has_logged(f"{method} {c.root}/report: status {status}")], [[], is_logged])


def refuse_as_second_application() -> bytes:
    return response({"type": "https://rollcall.example/problems/other-application", "status": 409,
                     "detail": "Switch `report` off in one application."}, 409)


def test_a_second_application_logs_the_remedy_and_still_removes_leavers(c: Customer) -> None:
    c.begin("ann")
    c.leave("ann")
    with before("PUT .*/report", refuse_as_second_application) as url:
        c.ends_with("owner", url=url)
    assert c.has_logged("Switch `report` off in one application.")
    assert not c.is_confirmed()


def test_a_hanging_request_ends_early(c: Customer) -> None:
    def hang() -> None:
        assert has_listed.wait(timeout - 1), "the run has waited for the whole time limit"

    timeout = 20
    has_listed = Event()
    c.begin("ann")
    c.leave("ann")
    with before("/report", hang) as url:
        c.ends_with("owner", url=url, timeout=timeout, watch=lambda **_: has_listed.set())
    assert not c.is_confirmed()


def test_a_sequence_that_is_too_high_blocks_no_later_report(c: Customer) -> None:
    c.begin("ann")
    with before("GET .*/report", lambda: response({"newest": 2**52})) as url:
        c.run(url=url)
    c.leave("ann")
    assert not c.is_confirmed()
    c.run()
    counts(c)


def test_a_frozen_directory_takes_the_report_and_is_a_warning(c: Customer) -> None:
    warning = "The directory is frozen, so your identity provider cannot remove leavers now."
    c.begin("ann")
    c.leave("ann")
    for is_frozen in True, False:
        api("PATCH", c.root, {"frozen": is_frozen})
        c.ends_with("owner")
        counts(c)
        same(c.status["warnings"].count(warning), int(is_frozen))


def test_a_disconnection_outlasts_a_simultaneous_report(c: Customer) -> None:
    c.begin("ann")
    c.leave("ann")
    with before("PUT", lambda: c.report()["connected"]
                and c.jobs[1].call("disconnect", c.org)) as url:
        c.run(url=url)
    c.run()
    same(c.report()["connected"], False)


def lose_disconnect(c: Customer, status: int = 503) -> None:
    with before("/report", lambda: response({}, status)) as url:
        c.jobs[0].call("disconnect", c.org, url=url)
    same(c.report()["connected"], True)


def asks_nothing(c: Customer) -> None:
    requests = itertools.count()
    with before("", lambda: next(requests)) as url:
        c.run(url=url)
    same([c.status["state"], next(requests)], ["off", 0])


def test_a_lost_disconnect_is_repeated_until_it_is_acknowledged(c: Customer) -> None:
    before_leaving = c.begin("ann")
    lose_disconnect(c, 403)
    c.leave("ann")
    for method in "GET", "PUT":
        with before(f"{method} .*/report", lambda: response({}, 503)) as url:
            c.run(url=url)
    same(c.report()["connected"], True)
    same(c.run(), before_leaving)
    same([c.report()["connected"], c.report()["unconfirmed_since"]], [False, None])
    asks_nothing(c)


def test_an_acknowledged_disconnect_is_never_repeated(c: Customer) -> None:
    c.begin()
    c.jobs[0].call("disconnect", c.org)
    asks_nothing(c)


@pytest.mark.parametrize("is_repeated", [False, True])
def test_a_second_applications_disconnect_counts_as_delivered(c: Customer,
                                                              is_repeated: bool) -> None:
    c.begin()
    if is_repeated:
        lose_disconnect(c)
    with before("PUT .*/report", [refuse_as_second_application()].pop) as url:
        c.jobs[0].call("catch_up" if is_repeated else "disconnect", c.org, url=url)
    asks_nothing(c)


def test_a_lost_disconnect_ends_with_its_directory(c: Customer) -> None:
    c.begin()
    lose_disconnect(c)
    server.delete(c.org)
    c.run()
    asks_nothing(c)
    assert not c.has_logged(f"{c.root}/report: status 404")


def test_a_customer_whose_directory_is_deleted_disconnects_without_an_error(c: Customer) -> None:
    c.begin()
    server.delete(c.org)
    c.jobs[0].call("disconnect", c.org)
    c.run()
    asks_nothing(c)
    assert not c.has_logged(f"{c.root}/report")


def test_a_restored_database_silences_no_alarm(c: Customer) -> None:
    """The backup has the lost disconnect, but not the later connect."""
    c.connect()
    c.join("ann")
    c.run()
    lose_disconnect(c)
    with c.shop.set_back():
        c.connect()
        c.run()
    c.leave("ann")
    c.run()
    assert c.report()["connected"] and c.report()["unconfirmed_since"]
    asks_nothing(c)


def test_a_disconnect_that_a_run_has_overwritten_is_repeated(c: Customer) -> None:
    acts = [lambda: response({}, 503), lambda: c.jobs[1].call("disconnect", c.org) and None]
    c.begin("ann")
    c.leave("ann")
    with before("PUT", lambda: acts.pop()()) as url:
        c.run(url=url)
    same([acts, c.report()["connected"]], [[], True])
    c.run()
    same(c.report()["connected"], False)


def test_a_run_that_repeats_a_disconnect_in_vain_adds_nobody(c: Customer) -> None:
    acts = [lambda: response({}, 503), lambda: c.jobs[1].call("disconnect", c.org) and None]
    members = c.begin("ann")
    c.join("bob")
    with before("PUT", lambda: acts.pop()()) as url:
        c.run(url=url)
    same([acts, c.members()], [[], members])


def test_a_disconnection_by_another_holder_of_the_token_keeps_no_leaver_in(c: Customer) -> None:
    c.begin("ann")
    headers = bearer(c.jobs[0].defaults["token"])
    same(request("PUT", f"{c.root}/report", {"connected": False}, headers).status, 204)
    c.leave("ann")
    c.ends_with("owner")
    counts(c)


def test_a_restored_cluster_has_no_report_until_the_next_run(c: Customer) -> None:
    c.begin("ann", "bob")
    server.back_up()
    c.leave("bob")
    c.run()
    server.restore()
    c.leave("ann")
    same(c.report()["connected"], None)
    c.ends_with("owner")
    counts(c)


def test_after_an_hour_only_an_unconfirmed_leaver_warns(c: Customer) -> None:
    """Neither Rollcall nor the job runs for 70 minutes."""
    quiet, gone = Customer(c.shop, c.jobs), Customer(c.shop, c.jobs)
    for one in c, quiet, gone:
        one.begin("ann")
        one.leave("ann")
    quiet.run()
    gone.jobs[0].call("disconnect", gone.org)
    gone.leave("owner")
    later = shift_programs(Path(os.environ["ROLLCALL_BIN"]), STACK, timedelta(minutes=70))
    down()
    up(f"ROLLCALL_BIN={later}")
    wait_until(lambda: request("GET", c.root).status == 200)
    same([is_warned(one) for one in (c, quiet, gone)], [True, False, False])
    same(gone.report()["connected"], False)
    c.run()
    assert not is_warned(c)
