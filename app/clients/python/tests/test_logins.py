"""Plays ../../logins.json against the fake server. ../../README.md describes the format."""

import json
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import pytest
from login_store import ANONYMOUS, Store, open_database

from rollcall_client import AsyncMembers, Members
from rollcall_client.testing import FakeServer

FILE = json.loads((Path(__file__).parents[2] / "logins.json").read_text())
CASES = [case for case in FILE["cases"] if case.get("only") != "mirror"]
RACES = {
    "promotion": """UPDATE memberships SET roles = '["owner"]'""",
    "new_email": "UPDATE logins SET email = 'ceo@maple.example', verified = false",
}


class Injected(Exception):
    pass


class Player:
    """Has a method for each step. It stands between the library and both the store and Rollcall."""

    def __init__(self, case, has_webhooks=True):
        self.db = open_database(case.get("ignores_accents"))
        self.store = Store()
        self.fake = FakeServer()
        self.people = {}
        self.errors = []
        self.made = set()
        self.before = {}
        self.is_running = False
        self.has_webhooks = has_webhooks
        #: The fields that the fake's directory gains, because it cannot be restored or frozen.
        self.added = {}
        logins = type("Watched", (), {})()
        for name in set(dir(Store)) - set(case.get("without", [])):
            if callable(getattr(Store, name)) and not name.startswith("_"):
                setattr(logins, name, partial(self.call, name))
        self.options = {
            **self.fake.options,
            "transport": self,
            "logins": logins,
            "roles": ["admin", "member"],
            "failed": lambda error, _: self.errors.append(error),
            **case.get("options", {}),
        }
        if not has_webhooks:
            del self.options["secret"]

    def call(self, name, *arguments):
        is_leaver = name == "synced" and arguments[-1] is None
        self.made.add("synced_leaver" if is_leaver else name)
        self.before.get(name, lambda: None)()
        return getattr(self.store, name)(*arguments)

    def send(self, method, url, *arguments):
        status, headers, body = self.fake.send(method, url, *arguments)
        if self.added and url.endswith("/directories/maple"):
            body = json.dumps(json.loads(body) | self.added).encode()
        return status, headers, body

    def play(self, steps):
        self.members = Members(**self.options)
        self.members.migrate(self.db)
        for step in map(dict, steps):
            action = step.pop("do")
            getattr(self, action)(**step)
            self.db.commit()
            if self.is_running and action != "accept":
                if self.has_webhooks:
                    self.fake.deliver(partial(self.members.receive, self.db))
                self.run()

    def run(self):
        self.members.catch_up(self.db, "maple")

    def login(self, email, verified=True, staff=False, further=None, roles=()):
        statement = "INSERT INTO logins VALUES (NULL, ?, 'Old', ?, ?, 'old', ?)"
        id = self.db.execute(statement, [email, verified, staff, further]).lastrowid
        for org in roles:
            self.store.add_member(self.db, org, id, roles[org])

    def connect(self, domain="maple.example"):
        self.members.connect(self.db, "maple")
        self.maple = self.fake.customer("maple")
        self.maple.verify(domain)
        self.is_running = True

    def live(self, late=False):
        self.maple.go_live()
        self.is_running = not late

    def pause(self):
        self.is_running = False

    def resume(self):
        self.is_running = True

    def freeze(self):
        self.added["frozen"] = True

    def disconnect(self):
        self.members.disconnect(self.db, "maple")

    def join(self, person, email):
        self.people[person] = self.maple.join(email=email, name=person)

    def leave(self, person):
        self.people[person].leave()

    def rejoin(self, person):
        self.people[person].rejoin()

    def delete(self, person):
        self.people[person].delete()

    def erase(self, person):
        self.maple._directory.erase_user(self.people[person].id)

    def recreate(self, person, email):
        key = self.people[person].claims["sub"]
        self.people[person] = self.maple.join(email=email, name=person, key=key)

    def mail(self, person, email, user_name=None):
        found = self.people[person]
        user = found._directory.user(found.id)
        found._update(replace(user, email=email, user_name=user_name or email))

    def rename(self, person, name):
        self.people[person].change(name=name)

    def grant(self, person, roles):
        group = self.maple.add_group(" ".join(roles))
        group.set_roles(roles)
        group.add(self.people[person])

    def remove(self, login):
        self.store.remove_member(self.db, "maple", login)

    def promote(self, login, roles):
        self.remove(login)
        self.store.add_member(self.db, "maple", login, roles)

    def edit(self, login, email, verified=False):
        statement = "UPDATE logins SET email = ?, verified = ? WHERE id = ?"
        self.db.execute(statement, [email, verified, login])

    def anonymise(self, login):
        self.edit(login, ANONYMOUS)

    def seats(self, count):
        self.store.seats = count

    def fail(self, method):
        def fail():
            raise Injected(method)

        self.before[method] = fail

    def race(self, before, event):
        def happen():
            del self.before[before]
            if event == "outage":
                self.down()
            else:
                self.db.execute(RACES[event])

        self.before[before] = happen

    def down(self):
        self.fake.down = True
        self.is_running = False

    def restore(self):
        self.added["warnings"] = [{"kind": "restored", "message": "Rollcall was restored."}]
        self.is_running = False

    def accept(self, email, result, expired=False, **flags):
        expires = datetime.now(UTC) + timedelta(days=-1 if expired else 1)
        try:
            got = self.members.accept(self.db, "maple", email, expires=expires, **flags)
        except Injected:
            assert result == "error"
            return
        assert (got.refusal or "ok") == result
        if result == "ok":
            assert self.store.row(self.db, got.login).email == email.strip().lower()
        else:
            assert got.login is None

    def due(self, emails):
        assert self.members.due(self.db, "maple") == emails

    def status(self):
        return self.members.status(self.db, "maple")

    def waiting(self, reasons):
        assert {one.email.lower(): one.reason for one in self.status().waiting} == reasons

    def differing(self, logins):
        assert sorted(self.status().differing) == logins

    def unmanaged(self, logins):
        assert sorted(self.status().unmanaged) == logins

    def failing(self, logins):
        assert sorted(self.status().failing) == logins

    def warned(self, words):
        assert any(words in warning for warning in self.status().warnings)

    def remaining(self, count):
        assert self.maple._directory.report["remaining"] == count

    def reported(self, people, totals):
        report = self.maple._directory.report
        listed = [{"user": self.people[name].id, "reason": reason} for name, reason in people]
        assert (report["people"], report["totals"]) == (listed, totals)

    def calls(self, made, not_made):
        assert self.made >= set(made) and self.made.isdisjoint(not_made)
        self.made.clear()

    def logins(self):
        for id, password in self.db.execute("SELECT id, password FROM logins ORDER BY id"):
            yield vars(self.store.row(self.db, id)) | {"old_password": password == "old"}


@pytest.mark.parametrize("case", CASES, ids=[case["name"] for case in CASES])
@pytest.mark.parametrize("has_webhooks", [True, False], ids=["webhooks", "job alone"])
def test_case(case, has_webhooks):
    player = Player(case, has_webhooks)
    player.play(case["steps"])
    found = list(player.logins())
    assert len(found) == len(case["logins"])
    for login, expected in zip(found, case["logins"]):
        assert {field: login[field] for field in expected} == expected
    assert case.get("may_report_errors") or not player.errors


@pytest.mark.parametrize("kind", [Members, AsyncMembers])
@pytest.mark.parametrize("mistake", FILE["mistakes"], ids=lambda mistake: mistake["name"])
def test_a_mistake_is_named_when_the_client_is_made(kind, mistake):
    options = Player(mistake).options
    if mistake.get("callbacks"):
        options["changed"] = lambda db, account, owns: None
    with pytest.raises((TypeError, ValueError), match=mistake["error"]):
        kind(**options)


def test_a_coroutine_in_the_synchronous_class_is_named():
    async def remove_member(db, org, id):
        pass

    options = Player({}).options
    options["logins"].remove_member = remove_member
    with pytest.raises(TypeError, match="logins.remove_member"):
        Members(**options)


def test_a_program_with_only_the_callbacks_is_sent_to_the_guide():
    callbacks = dict.fromkeys(["list", "create", "changed"], lambda *_: None)
    with pytest.raises(TypeError, match="docs/guides/provisioning.md"):
        Members(**FakeServer().options, **callbacks)
