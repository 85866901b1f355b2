"""The LDAP source against 389 Directory Server. servers_test.py runs this file, as root:

    make test T=tests/sources/directory_servers
"""
import uuid
from functools import cache

import pytest

from ldap_customer import FAILED, HELD, REFUSED, Customer
from ldap_servers import SUFFIX, Dirsrv


@pytest.fixture(scope="module")
def server():
    with Dirsrv() as dirsrv:
        yield dirsrv


@pytest.fixture
def c(server, world):
    return Customer(world, server, server.people)


def test_the_default_installation_connects(c, s):
    ann, bob, cat, dan = s.users(["ann", "bob", "cat", "dan"])
    staff, s.base = s.group("staff", [ann, bob, cat, dan]), SUFFIX
    c.run("--dry-run", says='create user "ann"')
    c.run()
    assert c.active() == c.members(staff) == {"ann", "bob", "cat", "dan"}
    c.changes_nothing()
    s.disable(bob)
    s.delete(cat)
    s.change(staff, "delete", member=dan)
    c.run()
    assert c.active() == {"ann", "dan"} and "dan" not in c.members(staff)
    with s.rule("deny", "nsAccountLock", bob):
        c.changes_nothing(REFUSED, "may not read nsAccountLock")
    with s.rule("deny", "member"):
        c.changes_nothing(FAILED, "may not read member")
    with s.rule("deny", "*", ann.split(",", 1)[1]):
        c.changes_nothing(HELD, "may only be hidden")
    c.changes_nothing()
    for base in f"ou=typo,{SUFFIX}", "dc=typo":
        c.changes_nothing(FAILED, "--group-base", group_base=base)
    c.changes_nothing(FAILED, "no attribute mial", mail_attribute="mial")
    s.disable(dan)
    c.run(code=FAILED, user_filter="(")
    assert c.active() == {"ann"}


def test_an_expired_principal_is_deactivated(c, s):
    s.change("cn=schema", "add", attributeTypes="( 2.999.1 NAME 'krbPrincipalExpiration' "
             "SYNTAX 1.3.6.1.4.1.1466.115.121.1.24 )")
    s.change("cn=schema", "add", objectClasses="( 2.999.2 NAME 'krbPrincipalAux' SUP top "
             "AUXILIARY MAY krbPrincipalExpiration )")
    eve, _ = s.users(["eve", "fay"])
    c.run()
    s.change(eve, "add", objectClass="krbPrincipalAux", krbPrincipalExpiration="20200101000000Z")
    c.changes_nothing(REFUSED, "may not read krbPrincipalExpiration")
    with s.rule("allow", "krbPrincipalExpiration"):
        c.run()
    assert c.active() == {"fay"}


def test_a_connected_customer_keeps_its_keys(c, s):
    gus, hal = s.users(["gus", "hal"])
    s.group("club", [gus], s.base)
    with s.rule("allow", "*"):
        c.run(key_attribute="entryUUID")  # Release 0.6.0 stored these keys without being told to.
        c.changes_nothing()
        ida = s.user("ida")
        s.delete(hal)
        c.run()
        c.changes_nothing(key_attribute="entryUUID")
    assert {u["externalId"] for u in c.resources("Users") if u["active"]} == {
        s.get(dn, "entryUUID").decode() for dn in (gus, ida)}


@cache
def add_freeipa_schema(s):
    s.change("cn=schema", "add", attributeTypes="( 2.16.840.1.113730.3.8.3.1 NAME 'ipaUniqueID' "
             "EQUALITY caseIgnoreMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 )")
    s.change("cn=schema", "add",
             objectClasses="( 2.999.3 NAME 'ipaObject' SUP top AUXILIARY MUST ipaUniqueID )")


def freeipa_entries(s, names):
    """Returns users and then their group, each with FreeIPA's key."""
    add_freeipa_schema(s)
    entries = s.users(names)
    entries.append(s.group("ipausers", entries, s.base))
    for dn in entries:
        s.change(dn, "add", objectClass="ipaObject", ipaUniqueID=uuid.uuid4())
    return entries


def has_keys(c, entries, attribute):
    stored = {r["externalId"] for r in c.resources("Users") + c.resources("Groups")}
    return stored == {c.server.get(dn, attribute).decode() for dn in entries}


def test_freeipa_connects_by_its_own_key_and_keeps_it(c, s):
    entries = freeipa_entries(s, ["jo", "kim", "lee"])
    with s.rule("allow", "*"):
        with s.rule("deny", "nsUniqueId || entryUUID"):
            assert "could not" not in c.run("--dry-run", says='create user "jo"')
            c.run()
            c.changes_nothing()
        assert has_keys(c, entries, "ipaUniqueID")
        c.changes_nothing()
        c.changes_nothing(key_attribute="ipauniqueid")
        s.delete(entries[0])
        c.run()
        s.disable(entries[1])
        c.run(code=FAILED, says="--base", base=f"ou=typo,{s.base}")
    assert c.active() == {"lee"}


def test_freeipa_keeps_the_keys_that_earlier_releases_read(c, s):
    for key in "nsUniqueId", "entryUUID":
        c = Customer(c.world, s, s.people)
        entries = freeipa_entries(s, [f"{key}-user"])
        with s.rule("allow", "*"):
            c.run(key_attribute=None if key == "nsUniqueId" else key)
            c.changes_nothing()
            with s.rule("deny", key):
                c.changes_nothing(FAILED, f"may not read {key}")
        assert has_keys(c, entries, key)


def test_the_advice_on_limits_works(c, s):
    s.users(f"u{i}" for i in range(6))
    s.change(s.reader, nsLookThroughLimit=3, nsSizeLimit=3)
    c.run(code=FAILED, says="nsLookThroughLimit")
    s.change(s.reader, nsLookThroughLimit=-1, nsSizeLimit=-1)
    c.run()
    assert len(c.active()) == 6
