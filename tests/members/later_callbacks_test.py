"""A callback that an application adds later gets everything at the next sync.

Otherwise a sync repeats no callback, except with the option `repeat_callbacks`.
"""
import pytest

from company import Company, sql
from rig import PROVISIONING, Application, Customer, calls, claims, failing
from rig_sender import Endpoint
from scim import refs, same
from staff import Staff

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients"),
    pytest.mark.application(members=True),
    pytest.mark.usefixtures("app"),
]


def _history() -> list[str]:
    """Returns the names of the callbacks that have run since the last call."""
    rows = sorted(sql("DELETE FROM calls RETURNING number, callback"))
    return [name for _, name in rows if name not in ("members", "add_login")]


def _begin_without_teams(company: Company) -> list[str]:
    """Ann is in two nested groups, and a third is empty. Returns the groups."""
    company.app = Application(members=True, extras=[])
    company.begin()
    inner = company.group(company.assign("ann", title="Baker"), name="inner")
    groups = [inner, company.group(inner, name="outer"), company.group(name="empty")]
    company.deliver()
    _history()
    return groups


def test_teams_get_their_members_once(app: Application, company: Company) -> None:
    groups = _begin_without_teams(company)
    Endpoint(company, members=True)
    same([sorted(calls("group", "id")), calls("synced", "groups")], [groups, [groups[:2]]])
    _history()
    Endpoint(company, members=True)
    same(_history(), [])


def test_a_new_profile_names_no_group_before_its_team(app: Application, company: Company) -> None:
    _begin_without_teams(company)
    Endpoint(company, members=True, extras=["group", "profile"])
    same(calls("synced", "profile")[-1], {"badge": "BAKER", "at": company.name})
    same(_history()[:2], ["group", "group"])


def test_the_timer_repeats_a_new_callback_that_has_failed(
        app: Application, company: Company) -> None:
    groups = _begin_without_teams(company)
    with failing("group"):
        Endpoint(company, members=True)
    same(_history(), [])
    app.call("catch_up")
    same([sorted(calls("group", "id")), calls("synced", "groups")], [groups, [groups[:2]]])


def test_a_new_team_brings_no_removed_member_back(app: Application, company: Company) -> None:
    _begin_without_teams(company)
    company.expel("ann")
    Endpoint(company, members=True)
    same([_history(), company.members()], [["group"] * 3, {}])


def test_a_sync_makes_up_for_a_process_without_teams(app: Application, company: Company) -> None:
    [ann] = company.begin("ann")
    group = company.group()
    company.deliver()
    company.patch(group, ("add", "members", refs(ann)))
    Application(members=True, extras=[]).receive(company)
    _history()
    Endpoint(company, members=True)
    same(_history(), ["group", "synced"])


def test_a_large_team_fills_in_portions() -> None:
    old = Application(**PROVISIONING | {"callbacks": ["changed", "failed"]})
    staff = Staff(old, Customer(old), 130)
    staff.provision()
    staff.push("g1", staff.ids)
    staff.app = Application(records=True, **PROVISIONING)
    staff.send(("sync.page", {"users": [], "groups": [{"group": staff.group("g1")}]}))
    same(_history(), ["group"] + ["changed"] * 100)
    staff.app.call("catch_up")
    same(_history(), ["changed"] * 30)


def test_groups_whose_rows_cannot_tell_count_as_heard(company: Company) -> None:
    [ann] = company.begin("ann")
    company.map_bakers(ann)
    company.deliver()
    company.set_role("ann", "admin")
    sql("UPDATE rollcall_items SET data = data::JSONB - 'heard' WHERE kind = 'group'")
    _history()
    Endpoint(company, members=True)
    same([_history(), company.members()["ann"]["role"]], [[], "admin"])


def test_the_option_repeats_the_callbacks_of_members(company: Company) -> None:
    ann, _, _ = company.begin("ann", "bob", "expelled")
    group = company.group(ann)
    company.deliver()
    company.expel("expelled")
    _history()
    Endpoint(company, members=True, repeat_callbacks=True)
    assert set(calls("group", "id")) == {group}
    same(sorted(calls("synced", "groups")), [[], [group]])
    same([_history()[0], list(company.members())], ["group", ["ann", "bob"]])


ALL_CALLBACKS = ["end_sessions", "changed", "warning"]
WARNING = {"kind": "quota", "message": "Full."}


def _begin_with_rollcall(callbacks: list[str]) -> Staff:
    """One person has signed in, and the customer has a warning."""
    app = Application(callbacks=callbacks)
    customer = Customer(app)
    staff = Staff(app, customer, 0)
    staff.ids = [customer.assign("ann")]
    customer.go_live()
    app.call("admit", customer.name, claims("ann"))
    app.receive(customer)
    staff.sequence = 10_000
    staff.send(("directory.warning", {"warning": WARNING}))
    _sync(staff)
    return staff


def _sync(staff: Staff) -> list[str]:
    """Returns the names of the callbacks that the sync has run."""
    _history()
    page = {"users": [{"user": staff.person("ann")["user"] | {"id": staff.ids[0]}}]}
    finished = {"from": staff.sequence + 1, "live": True, "warnings": [WARNING]}
    staff.send(("sync.page", page), ("sync.finished", finished))
    return _history()


@pytest.mark.parametrize("added", [[], ["changed"], ["warning"], ["changed", "warning"]],
                         ids=lambda added: "+".join(added) or "nothing")
def test_rollcall_calls_only_an_added_callback_and_only_once(added: list[str]) -> None:
    staff = _begin_with_rollcall([name for name in ALL_CALLBACKS if name not in added])
    staff.app = Application(records=True, callbacks=ALL_CALLBACKS)
    same([_sync(staff), _sync(staff)], [added, []])


def test_the_option_repeats_the_callbacks_of_rollcall() -> None:
    staff = _begin_with_rollcall(ALL_CALLBACKS)
    staff.app = Application(records=True, callbacks=ALL_CALLBACKS, repeat_callbacks=True)
    same(_sync(staff), ["changed", "warning"])
