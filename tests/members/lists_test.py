"""A malformed list, such as `{}` from a proxy, is a failed request and never an empty list."""
import json

import pytest

from company import Company, Gateway, sql, undone
from rig import only_in
from scim import same
from vendor import ask

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]

ARRAYS = [{}, None, "", {"items": []}, [None], [{}], [[]]]


def _pages(field):
    return [{}, [], {field: []}, {"more": False}, {field: [], "more": True},
            *({field: one, "more": False} for one in ARRAYS),
            {field: [{"type": "user.deleted", "sequence": 9, "data": {}, "user": {}}],
             "more": False},
            {field: [], "more": True, "next": "1"}]


def _forging(part, bodies, **options):
    """Yields an application once for each body, which it gets for paths with this part."""
    def forge(path):
        return part in path and json.dumps(body).encode()

    gateway = Gateway(forge=forge, **options)
    for body in bodies:
        print("The answer is", body)
        gateway.paths.clear()
        yield gateway.app
        assert any(part in path for path in gateway.paths)


def _assert_job_fails(app, company):
    app.call("catch_up")
    [failure] = app.call("failures")
    same(failure["customer"], company.name)
    assert "Check `url`" in failure["error"]


def _assert_nothing_changes(company, part, bodies):
    before = [company.members(), company.report()["received"]]
    for app in _forging(part, bodies):
        _assert_job_fails(app, company)
        same([company.members(), company.report()["received"]], before)


@pytest.fixture
def ann(company):
    user, _ = company.begin("ann", "bob")
    company.run_timer()
    return user


def test_malformed_events_confirm_nothing_and_hold_up_no_other_customer(app, company, ann):
    other = Company(app)
    other.deactivate(*other.begin("cy"))
    company.deactivate(ann)
    _assert_nothing_changes(company, f"{company.root}/events?type", _pages("events"))
    same(other.members(), {})
    other.assert_confirmed()
    same(company.run_timer(), ["bob"])
    company.assert_confirmed()


def test_malformed_events_of_a_joiner_do_not_count_as_lost(company, ann):
    company.assign("cy")
    _assert_nothing_changes(company, "/events?order", _pages("events"))
    gateway = Gateway()
    gateway.app.call("catch_up")
    same([path for path in gateway.paths if "/changes" in path], [])
    same(list(company.members()), ["ann", "bob", "cy"])


def test_malformed_people_give_no_report_and_no_false_status(company, ann):
    company.deactivate(ann)
    before = company.report()["received"]
    for app in _forging("/access-list", _pages("users")):
        app.call("catch_up")
        same(company.report()["received"], before)
        same(app.call("status", company.name)["failing"], [])
    same(list(company.members()), ["bob"])


def _lose_departure(company, user):
    with undone():
        company.deactivate(user)
        company.deliver()
    company.assign("cy")
    company.deliver()


def test_a_lost_event_is_still_mended_after_malformed_lists(company, ann):
    _lose_departure(company, ann)
    _assert_nothing_changes(company, "/access-list", _pages("users"))
    same(company.run_timer(), ["bob", "cy"])


@pytest.mark.parametrize("part, bodies", [("/changes", _pages("changes")),
                                          ("/users?active=false", ARRAYS)])
def test_a_malformed_copy_removes_only_the_leaver_and_confirms_nothing(company, ann, part, bodies):
    _lose_departure(company, ann)
    before = company.report()["received"]
    for app in _forging(part, bodies):
        _assert_job_fails(app, company)
        same([list(company.members()), company.report()["received"]], [["bob", "cy"], before])
    same(company.run_timer(), ["bob", "cy"])
    company.assert_confirmed()


def test_a_malformed_search_does_not_remove_a_recreated_person(company, ann):
    ask(204, "DELETE", f"{company.root}/users/{ann}")
    company.assign("ann")
    _assert_nothing_changes(company, "/scim/v2/Users", _pages("Resources")[:2]
                            + [{"Resources": one} for one in ARRAYS])
    same(company.run_timer(), ["ann", "bob"])


def test_a_search_without_results_may_omit_its_list_as_scim_allows(company, ann):
    ask(204, "DELETE", f"{company.root}/users/{ann}")
    for app in _forging("/scim/v2/Users", [{"totalResults": 0}]):
        app.call("catch_up")
        same([app.call("failures"), list(company.members())], [[], ["bob"]])


def test_malformed_warnings_do_not_hide_a_restore(company, ann):
    company.deactivate(ann)
    forged = json.dumps(ask(200, "GET", company.root) | {"warnings": {}}).encode()
    gateway = Gateway(forge=lambda path: path == company.root and forged)
    _assert_job_fails(gateway.app, company)
    assert company.report()["unconfirmed_since"]


def test_malformed_domains_leave_the_stored_ones_and_keep_no_leaver(company, ann):
    company.deactivate(ann)
    for app in _forging("/domains", [*ARRAYS, [{"name": "x.example"}]]):
        _assert_job_fails(app, company)
        assert sql("SELECT id FROM rollcall_items WHERE kind = 'domains' AND data ~ 'x.example'")
        same(list(company.members()), ["bob"])


def test_malformed_announcements_withdraw_nothing(company):
    company.rehearse("owner")
    company.set_role("owner", "owner")
    for app in _forging("/announcements", ARRAYS):
        _assert_job_fails(app, company)
        same(company.listed(), ["owner"])


@only_in("typescript")  # async_test.py has this case for Python.
def test_malformed_roles_fail_their_declaration(company):
    company.connect()
    for app in _forging("/roles", ARRAYS):
        same(app.fails("rollcall.declareRoles", company.name, []).kind, "Unavailable")
