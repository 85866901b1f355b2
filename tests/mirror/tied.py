"""Unverified members leave with their person, in the situations that logins.json cannot play."""
import pytest

import server
from customer import Customer
from job import ConnectRefused, Crashed, Refused, raises
from migration import migrate, old_user
from scim import same
from server import api, before, response
from takeovers import Silent


def _tie(c: Customer, name: str, role: str = "member") -> str:
    """Adds an unverified member and its person to a live customer, and returns the login."""
    login = c.invite(name, role, verified=False)
    c.join(name)
    c.run()
    assert login in c.status["unmanaged"], c.status
    return login


@pytest.mark.parametrize("runs_between", [True, False])
def test_a_tie_outlasts_a_change_of_provider(c: Customer, runs_between: bool) -> None:
    c.begin()
    _tie(c, "ann", "owner")
    c.change_provider("okta")
    if runs_between:
        c.ends_with("owner", "ann")
    c.join("owner", "ann")
    c.go_live()
    if runs_between:
        c.ends_with("owner", "ann")
        same(c.reasons(), {"ann": "owner"})
    c.leave("ann")
    c.ends_with("owner")
    assert c.is_confirmed()


@pytest.mark.parametrize("runs_between", [True, False])
def test_only_owners_and_guests_stay_if_a_new_provider_skips_them(c: Customer,
                                                                  runs_between: bool) -> None:
    """The new provider also gives Ann's old external ID to somebody else."""
    c.begin()
    for name, role in {"ann": "member", "boss": "owner", "gil": "guest"}.items():
        _tie(c, name, role)
    c.change_provider("okta")
    c.join("owner")
    c.join("tia", key=c.people["ann"].key)
    if runs_between:
        c.ends_with("owner", "ann", "boss", "gil")
    c.go_live()
    for _ in range(2):
        c.ends_with("owner", "boss", "gil", "tia")
    c.leave("tia")
    c.ends_with("owner", "boss", "gil")
    api("DELETE", f"{c.root}/users/{c.people['boss'].id}")
    c.ends_with("owner", "boss", "gil")


def test_a_tie_moves_to_the_new_providers_user_with_the_members_email(c: Customer) -> None:
    """The old provider has renamed Ann, so the new one creates a second user."""
    c.begin()
    _tie(c, "ann")
    c.rename("ann", "outanna")
    c.run()
    c.change_provider("okta")
    c.join("owner", "ann")
    assert c.people["ann"].id != c.people["outanna"].id
    c.go_live()
    c.ends_with("owner", "ann")
    c.rename("ann", "outannie")
    c.leave("outannie")
    c.ends_with("owner")


def test_a_new_directory_ends_a_tie(c: Customer) -> None:
    c.begin()
    _tie(c, "ann")
    server.delete(c.org)
    c.connect()
    c.join("owner")
    c.go_live()
    c.ends_with("owner", "ann")


def _import_leavers(c: Customer, **roles: str) -> None:
    for name, role in roles.items():
        c.invite(name, role, verified=False)
    migrate(c.org, [old_user("with_emails", c.email(name), active=False) for name in roles])


def test_an_imported_leaver_goes_unless_it_is_an_owner_or_a_guest(c: Customer) -> None:
    _import_leavers(c, ann="member", boss="owner", gil="guest")
    c.jobs[0].call("connect", c.org, imported=True)
    for _ in range(2):
        c.ends_with("boss", "gil")
    assert c.is_confirmed()


def test_an_imported_leaver_counts_towards_a_mass_removal(c: Customer) -> None:
    _import_leavers(c, ann="member", bob="member", boss="owner")
    with raises(ConnectRefused, "would remove 2 of its 3 members"):
        c.jobs[0].call("connect", c.org, imported=True)
    c.ends_with("ann", "bob", "boss")


@pytest.mark.parametrize("verdict", ["fail", "skip"])
def test_a_member_who_remains_is_failing_and_not_confirmed(c: Customer, verdict: str) -> None:
    """Neither the member's new email nor a successor ends the attempts."""
    def fails(name: str) -> None:
        c.ends_with("owner", name, watch=lambda login, **_: login == ann and verdict)
        same([c.status["failing"], c.report()["remaining"], c.is_confirmed()], [[ann], 1, False])

    c.begin()
    ann = _tie(c, "ann")
    c.leave("ann")
    fails("ann")
    c.join("ann")
    fails("ann")
    c.shop.set_email(ann, c.email("outann"))
    c.leave("ann")
    fails("outann")
    c.ends_with("owner")
    assert c.is_confirmed()


def test_a_removal_that_a_crash_has_interrupted_is_finished(c: Customer) -> None:
    c.begin()
    ann = _tie(c, "ann", "owner")
    c.leave("ann")
    with raises(Crashed, ""):
        c.run(watch=Silent(ann, lambda: "crash"))
    assert not c.is_confirmed()
    c.join("ann")
    c.ends_with("owner")
    same(c.reasons(), {"ann": "former"})


def test_a_list_that_omits_the_person_removes_no_member(c: Customer) -> None:
    """Neither email leads to the person any longer, so only the tie does."""
    c.begin()
    c.shop.set_email(_tie(c, "outann"), c.email("outown"))
    page = api("GET", f"{c.root}/access-list")
    page["users"] = [one for one in page["users"] if one["user"]["id"] != c.people["outann"].id]
    with before("/access-list", lambda: response(page)) as url, raises(Refused, "incomplete"):
        c.run(url=url)
    c.ends_with("owner", "outown")


def test_a_person_whom_a_restore_has_lost_has_not_left_yet(c: Customer) -> None:
    """Bob and Cem joined after the backup, and the provider sends only Bob again."""
    c.begin()
    _tie(c, "ann")
    server.back_up()
    for name in "bob", "cem":
        _tie(c, name)
    server.restore()
    c.ends_with("owner", "ann", "bob", "cem")
    c.leave("ann")
    c.ends_with("owner", "bob", "cem")
    c.people["bob"].id = None
    c.come_back("bob")
    api("DELETE", f"{c.root}/warnings/restored")
    c.ends_with("owner", "bob")
    c.leave("bob")
    c.ends_with("owner")
