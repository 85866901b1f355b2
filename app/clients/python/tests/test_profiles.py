"""Tests `profiles` with a `LoginStore`, against the fake server."""

from functools import partial

import pytest
from login_store import Store, open_database

from rollcall_client import MemberProfile, Members, Unavailable
from rollcall_client.testing import FakeServer

ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"


def test_profiles_have_the_declared_attributes_and_the_login_of_the_manager() -> None:
    fake, store, db = FakeServer(attributes=["costCenter", "manager"]), Store(), open_database()
    members = Members(**fake.options, logins=store, roles=["member"])
    members.migrate(db)
    store.add_login(db, "other", "stranger@other.example", "Stranger")
    members.connect(db, 42, provider="okta")
    maple = fake.customer(42)
    maple.verify("maple.example")
    maple.go_live()
    members.catch_up(db)
    sent = {ENTERPRISE: {"costCenter": "4711", "manager": {"value": "key-of-bob"}}}
    maple.join(email="ann@maple.example", attributes=sent)
    bob = maple.join(email="bob@maple.example", key="key-of-bob")
    fake.deliver(partial(members.receive, db))
    assert members.profiles(db, 42) == {
        "2": MemberProfile({"costCenter": "4711"}, manager="3"),
        "3": MemberProfile({"costCenter": None}, manager=None),
    }

    bob.leave()
    assert members.profiles(db, 42) == {"2": MemberProfile({"costCenter": "4711"}, manager=None)}
    fake.down = True
    with pytest.raises(Unavailable):
        members.profiles(db, 42)
