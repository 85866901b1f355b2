"""Tests connecting without a provider, and connecting again, against the fake server."""

import json
from functools import partial

import pytest
from login_store import Store, open_database

from rollcall_client import ConnectRefused, Members
from rollcall_client.testing import FakeServer


class Maple:
    """A customer with the assigned members Ann, Bob, Cy and Dee, whose email is unverified."""

    def __init__(self, is_live=True, **options):
        self.fake, self.store, self.db = FakeServer(), Store(), open_database()
        self.members = Members(**self.fake.options, logins=self.store, roles=["member"])
        self.members.migrate(self.db)
        names = "ann", "bob", "cy", "dee"
        for name in names:
            login = self.store.add_login(self.db, "maple", f"{name}@maple.example", name)
            self.store.add_member(self.db, "maple", login, ["member"])
        self.db.execute("UPDATE logins SET verified = false WHERE name = 'dee'")
        self.db.commit()
        self.connect(**options)
        self.people = {name: self.join(name, key=f"key-{name}") for name in names}
        if is_live:
            self.go_live()
        self.run()

    def connect(self, **options):
        self.members.connect(self.db, "maple", **options)

    def disconnect(self):
        self.members.disconnect(self.db, "maple")

    def join(self, name, key):
        return self.fake.customer("maple").join(email=f"{name}@maple.example", key=key)

    def go_live(self):
        self.fake.customer("maple").verify("maple.example")
        self.fake.customer("maple").go_live()

    def run(self):
        self.members.catch_up(self.db, "maple")
        self.fake.deliver(partial(self.members.receive, self.db))

    def ask(self, method):
        url = self.fake.options["url"] + "/directories/maple"
        return json.loads(self.fake.send(method, url, {}, None, 1)[2] or "{}")

    def providers(self):
        """Returns the provider that the library has stored, and the directory's."""
        return self.members.status(self.db, "maple").provider, self.ask("GET").get("provider")

    def logins(self):
        rows = self.store.members(self.db, "maple", None)
        return {row.email.partition("@")[0]: row.id for row in rows}


def test_a_provider_is_optional_and_naming_it_later_changes_no_member():
    maple = Maple()
    assert maple.providers() == (None, None)
    maple.connect(provider="okta")
    assert maple.providers() == ("okta", "okta")
    maple.connect()
    assert maple.providers() == ("okta", "okta")
    maple.people["ann"].leave()
    maple.run()
    assert list(maple.logins()) == ["bob", "cy", "dee"]


def test_a_change_of_provider_is_refused_in_a_live_directory():
    with pytest.raises(ConnectRefused, match="release-keys maple"):
        Maple(provider="okta").connect(provider="entra")


def test_an_issuer_needs_a_provider_only_when_it_is_named():
    maple = Maple()
    with pytest.raises(ValueError, match="`provider`"):
        maple.connect(issuer=maple.fake.sign_in["issuer"])
    maple.connect(**maple.fake.sign_in)
    maple.connect()
    claims = maple.people["ann"].claims
    assert maple.members.rollcall.admit(maple.db, "maple", claims).id == "1"


@pytest.mark.parametrize("options", [{}, {"provider": "entra"}], ids=["same", "changed"])
def test_a_disconnected_live_customer_loses_its_leavers_and_is_refused(options):
    maple = Maple(provider="okta")
    maple.disconnect()
    maple.people["ann"].delete()
    maple.people["dee"].leave()
    for _ in range(2):
        with pytest.raises(ConnectRefused, match="directory remove maple"):
            maple.connect(**options)
        assert list(maple.logins()) == ["bob", "cy"]
    assert maple.members.status(maple.db, "maple").state == "off"


@pytest.mark.parametrize("options", [{}, {"provider": "entra"}], ids=["same", "changed"])
@pytest.mark.parametrize("names", [["ann", "bob", "cy"], ["ann", "bob", "dee"]])
def test_over_half_of_the_members_are_not_removed(names, options):
    maple = Maple(provider="okta")
    maple.disconnect()
    for name in names:
        maple.people[name].leave()
    with pytest.raises(ConnectRefused, match="directory remove maple"):
        maple.connect(**options)
    assert len(maple.logins()) == 4


def test_a_rehearsal_resumes():
    maple = Maple(is_live=False)
    maple.disconnect()
    maple.people["ann"].leave()
    maple.connect()
    maple.run()
    assert maple.members.status(maple.db, "maple").state == "rehearsal"
    assert list(maple.logins()) == ["bob", "cy", "dee"]


@pytest.mark.parametrize("first", [{}, {"provider": "file"}], ids=["never", "earlier"])
def test_a_new_directory_of_an_unnamed_provider_inherits_no_external_id(first):
    maple = Maple(**first)
    maple.people["ann"].leave()
    maple.run()
    maple.disconnect()
    maple.ask("DELETE")
    maple.connect()
    maple.join("eve", key="key-ann")
    maple.go_live()
    maple.run()
    assert maple.logins() == {"dee": 4, "eve": 5}


def test_a_release_by_staff_clears_the_external_ids_of_an_unnamed_provider(monkeypatch):
    maple = Maple()
    directory = maple.fake.customer("maple")._directory
    directory.live = False
    directory.release_keys()
    send = maple.fake.send

    def having_been_live(method, url, *arguments):
        status, headers, body = send(method, url, *arguments)
        return status, headers, body.replace(b'"was_live": false', b'"was_live": true')

    monkeypatch.setattr(maple.fake, "send", having_been_live)
    assert maple.members.rollcall.get(maple.db, "maple", 1).user_key == "key-ann"
    maple.connect()
    assert maple.members.rollcall.get(maple.db, "maple", 1).user_key is None
