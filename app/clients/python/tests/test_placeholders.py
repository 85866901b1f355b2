"""Tests that a placeholder which is named after its email does not rename the login."""

from functools import partial

from login_store import Store, open_database

from rollcall_client import Members
from rollcall_client.testing import FakeServer

EMAIL = "ann@maple.example"
LONG_NAME = "x" * 1025


def test_a_login_keeps_a_refused_name_until_the_provider_sends_one() -> None:
    def name_after_a_run() -> str:
        members.catch_up(db)
        fake.deliver(partial(members.receive, db))
        return store.row(db, login).name

    fake, store, db = FakeServer(), Store(), open_database()
    members = Members(**fake.options, logins=store, roles=["member"])
    members.migrate(db)
    members.connect(db, "maple", provider="okta")
    fake.customer("maple").verify("maple.example")
    members.catch_up(db)
    login = store.add_login(db, "maple", EMAIL, LONG_NAME)
    store.add_member(db, "maple", login, ["member"])
    db.commit()
    assert name_after_a_run() == LONG_NAME

    ann = fake.customer("maple").join(email=EMAIL, name="Ann")
    fake.customer("maple").go_live()
    assert name_after_a_run() == "Ann"
    ann.change(name=EMAIL)
    assert name_after_a_run() == EMAIL
