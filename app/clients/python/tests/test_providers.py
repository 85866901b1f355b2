"""Tests the providers that `connect` accepts, against the fake server."""

from functools import partial

from login_store import Store, open_database

from rollcall_client import Members
from rollcall_client.testing import FakeServer


def test_a_customer_who_sends_files_gets_a_link_and_members() -> None:
    fake, store, db = FakeServer(), Store(), open_database()
    members = Members(**fake.options, logins=store, roles=["member"])
    members.migrate(db)
    assert "/setup" in members.connect(db, 42, provider="file")
    maple = fake.customer(42)
    maple.verify("maple.example")
    maple.go_live()
    members.catch_up(db)
    maple.join(email="ann@maple.example", key="101")
    fake.deliver(partial(members.receive, db))
    assert list(members.profiles(db, 42)) == ["1"]
