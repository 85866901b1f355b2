"""Both connectors copy declared managers and employee numbers."""
import os

import pytest

import google_test
from ldap_customer import HELD, REFUSED
from ldap_servers import Slapd
from waiting import wait_until
from world import World

DECLARED = {"ROLLCALL_ATTRIBUTES": "Manager,employeeNumber,badge=Badge number"}

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=0, **DECLARED)]


@pytest.fixture(scope="module")
def google(cluster):
    with google_test.connected_mock(tls=False) as mock:
        yield mock


@pytest.fixture(scope="module")
def world(cluster, google):
    return World(os.environ["P"], cluster)


def profiles(world, directory):
    """Maps each active user to the employee number and the manager, who is "?" if unresolved."""
    names = {user["id"]: user["userName"].split("@")[0]
             for user in world.api("GET", directory + "/scim/v2/Users")["Resources"]}
    return {names[user["id"]]: (user["attributes"]["employeeNumber"],
                                user["manager"] and names.get(user["manager"]["id"], "?"))
            for user in world.api("GET", directory + "/profiles")["users"]}


def test_an_ldap_manager_is_followed(c, s):
    """directory_servers/ldap_samba_faults.py runs this test too."""
    def manager_after_run():
        c.run()
        c.run(says="writes 0,")
        return profiles(c.world, c.path)["clerk"][1]

    away, s.base = s.unit("Away"), s.unit("Staff")
    boss, other = s.users(["chief", "deputy"])
    report = s.user("clerk", employeeNumber="E-17", manager=boss)
    assert manager_after_run() == "chief" and profiles(c.world, c.path)["clerk"][0] == "E-17"
    with s.hiding(boss, "status"):
        c.run(code=REFUSED, says="writes 0,")
    if isinstance(s, Slapd):  # A domain controller always maintains its references.
        s.restart(more="overlay refint\nrefint_attributes manager")

    def move(dn, rdn, under=None):
        before, moved = s.get(report, "manager"), s.move(dn, rdn, under)
        wait_until(lambda: s.get(report, "manager") != before, "the new reference")
        return moved

    rdn = "cn=Boß\\, Ü"
    boss = move(boss, rdn)
    assert manager_after_run() == "chief"
    boss = move(boss, rdn, s.unit("Moved"))
    c.run(says="writes 0,")
    c.run(code=HELD, says="writes 0,", user_filter="(!(sn=chief))")
    c.run(says="writes 0,")  # This run ends the hold.
    move(boss, rdn, away)
    assert manager_after_run() is None
    s.change(report, manager=other, employeeNumber=[])
    c.run("--dry-run", says=f'employee number "", manager "{s.key(other)}"')
    assert manager_after_run() == "deputy" and profiles(c.world, c.path)["clerk"][0] is None
    s.disable(other)
    assert manager_after_run() == "?"
    s.delete(other)
    assert manager_after_run() is None


def test_openldap_may_spell_a_manager_differently(c, s):
    s.user("boss", rdn="cn=Boß\\, Ü")
    both = s.add(f"cn=both,{s.base}", objectClass=["posixGroup", "posixAccount"], uid="both",
                 uidNumber=1, gidNumber=1, homeDirectory="/")
    managers = {"case": f"CN=boß\\2C  ü, {s.base.upper()}", "other": f"cn=Boss\\, Ü,{s.base}",
                "alias": both.replace("cn=", "commonName="), "group": s.group("board"),
                "upper": both.upper()}
    for name, dn in managers.items():
        s.user(name, manager=dn)
    c.run()
    found = {name: manager for name, (_, manager) in profiles(c.world, c.path).items() if manager}
    assert found == {"case": "boss", "alias": "both", "upper": "both"}


def test_a_manager_whose_key_is_hidden_stays(c, s):
    boss = s.user("boss")
    s.user("ann", manager=boss)
    c.run()
    with s.hiding(boss, "entryUUID"):
        c.changes_nothing(REFUSED)


def manager(email):
    return [{"type": "dotted_line_manager", "value": "it"}, {"type": "manager", "value": email}]


def test_a_google_manager_is_found_by_the_primary_email(world, google):
    c = google_test.Customer(google)
    w = c.workspace
    w.update("ada", aliases=[w.address("a.l")], nonEditableAliases=["ada@alias.example"],
             emails=[{"address": w.address("private")}], organizations=[{"costCenter": "47"}],
             externalIds=[{"type": "network", "value": "N"},
                          {"type": "organization", "value": "7"}])
    emails = {"case": w.address("ADA"), "alias": w.address("a.l"), "domain": "ada@alias.example",
              "dots": w.address("al"), "claim": w.address("private"), "long": "x" * 1500,
              "group": w.group("board")["email"]}
    for name, email in emails.items():
        w.user(name, relations=manager(email))
    c.connect()
    found = profiles(world, c.root)
    assert found.keys() >= emails.keys()
    assert c.people()["ada"][google_test.ENTERPRISE] == {"employeeNumber": "7"}
    assert {name: profile for name, profile in found.items() if any(profile)} == {
        "ada": ("7", None), "case": (None, "ada"), "domain": (None, "ada")}
    assert c.stays()["counts"]["written"] == 0


def test_a_google_manager_is_followed(world, google):
    def manager_after_run():
        c.run()
        return profiles(world, c.root)["ada"][1]

    c = google_test.Customer(google)
    w = c.workspace
    w.update("ada", relations=manager(w.address("ben")))
    w.group("staff", "ada", "ben", "cy")
    c.connect("staff")
    w.update("ben", primaryEmail=w.address("benno"), aliases=[w.address("ben")])
    assert manager_after_run() == "benno"
    w.omit("benno")
    c.stays()
    w.heal()
    w.leave("staff", "benno")
    assert manager_after_run() is None
    w.update("ada", relations=manager(w.address("cy")))
    assert manager_after_run() == "cy"
    w.delete("cy")
    assert manager_after_run() is None
