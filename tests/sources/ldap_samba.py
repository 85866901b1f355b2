"""The LDAP source against a domain controller, with the example application.

ldap_isolated_test.py runs this file in namespaces.
"""
import os
from unittest.mock import patch

import pytest

from ldap_customer import FAILED, HELD, REFUSED, Customer
from ldap_servers import SUFFIX, Samba
from managers_test import DECLARED, profiles
from waiting import wait_until
from world import running


class AppCustomer(Customer):
    def create(self):
        self.world.app("customer", self.name, 0)
        self.world.app("connect", self.name, "oid")


@pytest.fixture(scope="module")
def server():
    with Samba() as samba:
        yield samba


@pytest.fixture(scope="module")
def world():
    with patch.dict(os.environ, DECLARED), running() as shared:
        yield shared


@pytest.fixture
def c(server, world, request):
    """The tests of other files do not use the application."""
    kind = AppCustomer if request.function.__module__ == __name__ else Customer
    return kind(world, server)


def test_the_whole_domain_gives_people_and_primary_groups(c, s):
    s.add(f"cn=pc,{s.base}", objectClass="computer", sAMAccountName="pc$", userAccountControl=4128)
    s.add(f"cn=contact,{s.base}", objectClass="contact")
    comma = s.user("comma", rdn="cn=Ü\\, (x)", userPrincipalName=[], accountExpires=0)
    s.user("off", userAccountControl=66050)
    s.user("expired", accountExpires=132000000000000000)
    later = s.user("later", accountExpires=190000000000000000, department="Sales")
    inner = s.group("inner", [comma, later])
    s.change(inner, "add", member=s.group("outer", [inner]))
    s.change(later, primaryGroupID=s.rid(inner))
    c.run(base=SUFFIX)
    assert c.active() == {"reader", "comma", "later"} and len(c.resources("Users")) == 3
    assert c.members(inner) == {"comma", "later", "outer"}
    assert c.members(f"cn=Domain Users,cn=Users,{SUFFIX}") >= c.active()
    assert "Sales" in str(c.resource("Users", later))
    c.changes_nothing(base=SUFFIX, url=s.plain_url)
    c.changes_nothing(FAILED, "no attribute departement", user_filter="(departement=Sales)")
    c.changes_nothing(FAILED, "password", password_file=c.token_file)
    c.changes_nothing(FAILED, "--base", base="dc=corp,dc=text")
    s.disable(s.reader_dn)
    c.changes_nothing(FAILED, "the account is disabled")
    s.enable(s.reader_dn)


def test_disabling_an_account_ends_its_session(c, s):
    app, (ann, bob) = c.world.app, s.users(["ann", "bob"])
    c.run()
    c.world.api("PATCH", c.path, {"live": True})
    c.world.await_webhooks(c.name)
    claims = [dict(sub=name, oid=s.key(dn), name=name, email=f"{name}@corp.test")
              for name, dn in (("ann", ann), ("bob", bob))]
    sessions = app("signInAll", c.name, claims)
    assert all(app("profiles", sessions))
    s.disable(ann)
    c.run()
    wait_until(lambda: not app("profiles", sessions)[0], "the end of her session")
    assert not app("signIn", c.name, claims[0])
    with s.denying(s.base):
        c.changes_nothing(HELD)
    c.world.await_webhooks(c.name)
    assert app("profiles", sessions)[1]
    s.enable(ann)
    c.run()
    assert app("signIn", c.name, claims[0])


def test_lost_rights_change_nobody(c, s):
    branch, teams = s.unit("Branch"), s.unit("Teams")
    cat, dan = s.users(["cat", "dan"])
    s.user("eve", branch)
    team = s.group("team", [cat, dan], teams)
    c.run()
    s.disable(dan)
    c.run()
    for dn, attribute, code, says in [
            (branch, None, HELD, "eve@corp.test still exists"), (teams, None, HELD, "team still"),
            (team, "Member", FAILED, "member of"), (team, "Object-Sid", FAILED, "objectSid"),
            (dan, "User-Account-Control", REFUSED, "userAccountControl"),
            (cat, "Account-Expires", REFUSED, "accountExpires"),
            (cat, "Primary-Group-ID", REFUSED, "primaryGroupID"),
            (cat, "Object-Category", FAILED, "objectCategory")]:
        with s.denying(dn, attribute):
            c.changes_nothing(code, says)
        c.changes_nothing()
    with s.denying(branch, rights="RP"):
        c.changes_nothing(REFUSED, "CN=eve")
    s.user("kim")
    c.run()
    s.delete(cat)
    with s.denying(branch):
        c.run(code=HELD)
    assert c.active() == {"eve", "kim"}


def test_real_removals_are_carried_out(c, s):
    fay, gus, hal, ida, jon = s.users(["fay", "gus", "hal", "ida", "jon"])
    club, old = s.group("club", [fay, gus]), s.group("old", [fay, hal])
    c.run(user_filter="(!(title=Guest))")
    before = c.resource("Users", fay)["id"]
    fay = s.move(fay, "cn=Faye", s.unit("Moved"))
    s.change(club, "delete", member=gus)
    s.delete(hal)
    s.delete(old)
    s.move(ida, "cn=ida", SUFFIX)
    s.change(jon, title="Guest")
    c.run(user_filter="(!(title=Guest))")
    assert c.active() == {"fay", "gus"} and c.resource("Users", fay)["id"] == before
    assert c.members(club) == {"fay"} and len(c.resources("Groups")) == 1


def test_a_renamed_unit_holds_the_nested_members_of_its_group(c, s):
    lea, ned = s.users(["lea", "ned"])
    apps = s.unit("Apps")
    groups = s.group("near", [lea]), s.group("far", [s.group("mid", [s.group("low", [ned])])], apps)
    terms = "".join(f"(memberOf:1.2.840.113556.1.4.1941:={dn})" for dn in groups)
    c.run(user_filter=f"(|{terms})")
    s.move(apps, "ou=Programs")
    c.changes_nothing(HELD, "correct the filter", user_filter=f"(|{terms})")


def test_pages_and_ranges_are_finished(c, s):
    users = s.users(f"u{i}" for i in range(503))
    groups = {size: s.group(f"g{size}", users[:size]) for size in (0, 500, 503)}
    c.run()
    assert [len(c.members(group)) for group in groups.values()] == list(groups)


def test_the_employee_id_stands_in_for_the_number(c, s):
    contact = s.add(f"cn=consultant,{s.base}", objectClass="contact")
    s.user("oda", employeeID="I1", manager=contact)
    s.user("pia", employeeID="I2", employeeNumber="N2")
    c.run()
    assert profiles(c.world, c.path) == {"oda": ("I1", None), "pia": ("N2", None)}


# This comes last, because the first test reads the whole domain.
from ldap_faults_test import test_disabled_people_leave_also_outside_the_scope  # noqa: E402, F401
