"""A callback that an application adds later gets everything at the next sync."""
import pytest

from company import Company, sql
from rig import PROVISIONING, Application, Customer, calls, claims, failing
from rig_sender import Endpoint
from scim import refs, same
from staff import Staff

pytestmark = [
    pytest.mark.group("database/later_callbacks_in_{language}"),
    pytest.mark.needs("clients"),
    pytest.mark.application(members=True),
    pytest.mark.usefixtures("app"),
]


def _history() -> list[str]:
    """Returns the names of the callbacks that have run since the last call."""
    rows = sorted(sql("DELETE FROM calls RETURNING number, callback"))
    return [name for _, name in rows if name != "list"]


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
    same([sorted(calls("group", "id")), calls("changed", "groups")], [groups, [groups[:2]]])
    _history()
    Endpoint(company, members=True)
    same(_history(), [])


def test_a_new_profile_names_no_group_before_its_team(app: Application, company: Company) -> None:
    _begin_without_teams(company)
    Endpoint(company, members=True, extras=["group", "profile"])
    same(calls("changed", "profile")[-1], {"badge": "BAKER", "at": company.name})
    same(_history()[:2], ["group", "group"])


def test_the_timer_repeats_a_new_callback_that_has_failed(
        app: Application, company: Company) -> None:
    groups = _begin_without_teams(company)
    with failing("group"):
        Endpoint(company, members=True)
    same(_history(), [])
    app.call("catch_up")
    same([sorted(calls("group", "id")), calls("changed", "groups")], [groups, [groups[:2]]])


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
    same(_history(), ["group", "changed"])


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


def test_rollcall_gets_changed_and_warning() -> None:
    old = Application(callbacks=["end_sessions"])
    customer = Customer(old)
    ann = customer.assign("ann")
    customer.go_live()
    old.call("admit", customer.name, claims("ann"))
    old.receive(customer)
    staff = Staff(old, customer, 0)
    staff.sequence = 10_000
    warning = {"kind": "quota", "message": "Full."}
    staff.send(("directory.warning", {"warning": warning}))
    page = {"users": [{"user": staff.person("ann")["user"] | {"id": ann}}]}
    staff.send(("sync.page", page))
    staff.app = Application(records=True, callbacks=["end_sessions", "changed", "warning"])
    staff.send(("sync.page", page),
               ("sync.finished", {"from": staff.sequence, "live": True, "warnings": [warning]}))
    same([calls("changed", "user_id"), calls("warning", "kind")], [[ann], ["quota"]])
