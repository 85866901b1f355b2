"""The application's database loses webhooks that it has acknowledged. Nobody requests a sync."""
import json
from threading import Event

import pytest

from company import Gateway, sql, undone
from rig import tokens
from rig_sender import Endpoint
from scim import events, request, same
from waiting import wait_until
from web import CLOSE, PATIENCE_S

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]

USER_TYPES = ["user.created", "user.updated", "user.deactivated", "user.reactivated"]


def _settle(endpoint):
    def is_idle():
        assert not endpoint.errors, endpoint.errors
        shown = request("GET", endpoint.path, headers=CLOSE).json
        return shown["waiting"] == 0 and shown["syncing"] == 0
    wait_until(is_idle)


def _copies(timer):
    """Runs the timer twice, and counts how often it copies a directory."""
    timer.paths.clear()
    for _ in range(2):
        timer.app.call("catch_up")
    same([timer.app.call("failures"), [path for path in timer.paths if "/sync" in path]], [[], []])
    return sum("/changes" in path for path in timer.paths)


def test_a_lost_leaver_joiner_and_going_live_are_made_up_for(app, company):
    company.invite("ann")
    company.connect()
    endpoint = Endpoint(company, members=True, token=tokens["support"])
    timer = Gateway()
    ann = company.assign("ann")
    _settle(endpoint)
    company.run_timer()  # The event of Ann's placeholder is older than the endpoint.
    for later, members in ([], ["bob0"]), (["cy"], ["bob1", "cy"]):
        with undone():
            company.go_live()
            company.deactivate(ann)
            ann = company.assign(members[0])
            _settle(endpoint)
        for person in later:
            company.assign(person)
        _settle(endpoint)
        # Only a later webhook makes a gap. Without one, the job reads the lost events again.
        same([_copies(timer), list(company.members())], [len(later), members])
        same(_copies(timer), 0)
        company.assert_clean()


def test_a_gap_that_a_sync_has_mended_during_a_run_is_not_kept(company):
    """The run has read the customer's sequence number before that sync, and its gap after it."""
    company.begin("ann")
    company.catch_up()
    company.assign("bob")
    newest = company.report()["newest"]
    gaps = "rollcall_items WHERE kind = 'gap' AND customer = %s"
    sql(f"DELETE FROM {gaps}", company.name)
    for name, first in ("mended", 0), (str(newest), newest):
        sql("INSERT INTO rollcall_items (customer, kind, id, data) VALUES (%s, 'gap', %s, %s)",
            company.name, name, json.dumps({"first": first, "last": newest}))
    company.catch_up()
    same(sql(f"SELECT id, data::json -> 'last' FROM {gaps}", company.name), [["mended", newest]])


def test_lost_leavers_go_and_can_return(app, company):
    _, *leavers, again = company.begin("ann", "deactivated", "deleted", "erased", "again")
    login = company.login("deleted")
    with undone():
        for leave, user in zip([company.deactivate, company.delete, company.erase], leavers):
            leave(user)
        company.delete(again)
        company.assign("again")
        company.deliver()
    company.assign("bob")
    same(len(company.deliver()), 6)
    same(company.catch_up(), ["again", "ann", "bob"])
    company.assign("deleted")
    company.deliver()
    same(company.login("deleted"), login)


def test_a_member_whose_assignment_and_departure_are_both_lost_goes(app, company):
    company.begin()
    company.invite("ann")
    company.invite("cy", "owner")
    company.run_timer()
    with undone():
        ann = company.assign("ann")
        company.rename(ann, "anna")
        company.deactivate(ann)
        company.delete(company.assign("cy"))
        same(company.deliver(), [])
    company.assign("bob")
    company.deliver()
    same(company.run_timer(), ["bob"])


def _lose_departure(company, user):
    with undone():
        company.deactivate(user)
        company.deliver()
    company.assign("bob")
    company.deliver()


def test_a_lost_leaver_who_was_declined_gets_no_account_later(app, company):
    company.squat("ann")
    _lose_departure(company, *company.begin("ann"))
    company.run_timer()
    sql("UPDATE logins SET verified = true")
    same(company.run_timer(), ["bob"])


def test_a_leaver_whom_an_older_release_has_missed_goes(app, company):
    """Such a release stores nothing about gaps."""
    _lose_departure(company, *company.begin("ann"))
    sql("DELETE FROM rollcall_items WHERE kind = 'gap'")
    timer = Gateway()
    same([_copies(timer), list(company.members())], [1, ["bob"]])
    same(_copies(timer), 0)
    assert not any("/access-list" in path for path in timer.paths), timer.paths


def test_a_leaver_whose_event_has_expired_goes(app, company):
    ann, bob = company.begin("ann", "bob")
    company.deactivate(ann)
    same(request("PATCH", company.root, {"quota_bytes": 100_000}).status, 200)
    for number in range(60):
        company.patch(bob, ("replace", "title", f"{number:030000}"))
    wait_until(lambda: not events(company.root, type="user.deactivated")[0])
    same(company.run_timer(), ["bob"])


def test_a_failed_request_is_repeated_by_the_next_timer(app, company):
    _lose_departure(company, *company.begin("ann"))
    for part, members in ("/access-list", ["ann", "bob"]), ("/changes", ["bob"]):
        broken = Gateway(lambda path: 502 if part in path else None).app
        broken.call("catch_up")
        same([len(broken.call("failures")), list(company.members())], [1, members])
    same(_copies(Gateway()), 1)


def test_people_who_join_or_return_after_the_listing_stay(app, company):
    def interfere(path):
        if "/access-list" in path and "cy" not in company.members():
            company.reactivate(ann)
            company.assign("cy")
            company.deliver()

    [ann] = company.begin("ann")
    _lose_departure(company, ann)
    _copies(Gateway(after=interfere))
    same(list(company.members()), ["ann", "bob", "cy"])


def test_a_selection_of_types_hides_neither_a_group_nor_a_leaver(app, company):
    ann, bob = company.begin("ann", "bob")
    endpoint = Endpoint(company, members=True, token=tokens["support"])
    same(request("PATCH", endpoint.path, {"sync": False, "types": USER_TYPES}).status, 200)
    group = company.group(ann)
    company.delete(bob)
    company.assign("cy")
    _settle(endpoint)
    same([_copies(Gateway()), list(company.members())], [1, ["ann", "cy"]])
    same(company.members()["ann"]["groups"], [group])


def test_a_lost_role_is_made_up_for(app, company):
    [ann] = company.begin("ann")
    with undone():
        company.map_bakers(ann)
        company.deliver()
    company.assign("bob")
    company.deliver()
    same([_copies(Gateway()), company.members()["ann"]["role"]], [1, "baker"])


def test_late_webhooks_cause_no_copy(app, company):
    [ann] = company.begin("ann")
    endpoint = Endpoint(company, members=True, token=tokens["support"])
    timer = Gateway()
    is_released = Event()
    endpoint.before = lambda messages: is_released.wait(PATIENCE_S)
    company.deactivate(ann)
    same([_copies(timer), company.members()], [0, {}])
    is_released.set()
    _settle(endpoint)
    same(_copies(timer), 0)
