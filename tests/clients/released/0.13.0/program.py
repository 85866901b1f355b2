"""An application of 0.13.0. With the earlier ones it uses every export. It must run unchanged."""
import asyncio
import sqlite3
from dataclasses import replace
from datetime import datetime, timedelta, timezone
from functools import partial

from rollcall_client import Acceptance, AsyncMembers, LoginRow, LoginStore, MemberProfile, Members
from rollcall_client.testing import FakeServer, check_logins, check_logins_async
from sqlalchemy.ext.asyncio import create_async_engine

# Editors import a name from the module that defines it.
from rollcall_client.logins.rules import Acceptance as DefinedAcceptance
from rollcall_client.logins.store import LoginRow as DefinedRow, LoginStore as DefinedStore
from rollcall_client.members.profiles import MemberProfile as DefinedProfile
from rollcall_client.testing.logins import check_logins as defined_check
from rollcall_client.testing.logins import check_logins_async as defined_async_check

assert (DefinedAcceptance, DefinedRow, DefinedStore) == (Acceptance, LoginRow, LoginStore)
assert (DefinedProfile, defined_check) == (MemberProfile, check_logins)
assert defined_async_check is check_logins_async

ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
TOMORROW = datetime.now(timezone.utc) + timedelta(days=1)


class Store(LoginStore):
    def __init__(self):
        self.rows: dict[str, LoginRow] = {}
        self.passwords: set[str] = set()
        self.people: dict[str, str | None] = {}
        self.is_full = False

    def sign_up(self, email):
        id = self.add_login(None, "", email, "")
        self.change(id, verified=False)
        self.passwords.add(id)
        return id

    def signs_in(self, id):
        return id in self.passwords

    def change(self, id, **fields):
        self.rows[id] = replace(self.rows[id], **fields)

    def members(self, db, org, ids):
        return [row for row in self.rows.values() if org in row.roles]

    def login(self, db, org, id):
        return self.rows.get(id)

    def holders(self, db, org, email):
        return [row.id for row in self.rows.values() if row.email.lower() == email]

    def add_login(self, db, org, email, name):
        id = str(len(self.rows) + 1)
        self.rows[id] = LoginRow(id, email, name, verified=True, staff=False, roles={})
        return id

    def set_email(self, db, org, id, email):
        self.change(id, email=email, verified=True)

    def end_credentials(self, db, org, id):
        self.passwords.discard(id)

    def add_member(self, db, org, id, roles):
        self.change(id, roles={**self.rows[id].roles, org: roles})

    def set_roles(self, db, org, id, old, new):
        if self.rows[id].roles.get(org) == old:
            self.add_member(db, org, id, new)

    def remove_member(self, db, org, id):
        self.rows[id].roles.pop(org, None)

    def has_seat(self, db, org):
        return not self.is_full

    def set_name(self, db, org, id, name):
        self.change(id, name=name)

    def synced(self, db, org, id, person):
        self.people[id] = person and person.email


failures: list[Exception] = []
fake, store, db = FakeServer(attributes=["costCenter", "manager"]), Store(), sqlite3.connect("shop.db")
options = dict(fake.options, logins=store, roles=["admin", "member"], guest="visitor",
               failed=lambda error, subject: failures.append(error))
members = Members(**options)
members.migrate(db)
members.connect(db, "acme", provider="okta")
acme = fake.customer("acme")
acme.verify("acme.example")
acme.go_live()
members.catch_up(db)
sent = {ENTERPRISE: {"costCenter": "4711", "manager": {"value": "key-of-bob"}}}
acme.join(email="ann@acme.example", name="Ann", attributes=sent)
bob = acme.join(email="bob@acme.example", key="key-of-bob")
acme.join(email="cy@agency.example")
fake.deliver(partial(members.receive, db))
assert store.rows["1"] == LoginRow("1", "ann@acme.example", "Ann", True, False, {"acme": ["member"]})
assert store.people == {"1": "ann@acme.example", "2": "bob@acme.example"}, store.people
assert members.profiles(db, "acme") == {"1": MemberProfile({"costCenter": "4711"}, "2"),
                                        "2": MemberProfile(attributes={"costCenter": None}, manager=None)}

# A person outside the verified domains needs an invitation, which ends the login's old password.
assert members.due(db, "acme") == ["cy@agency.example"]
cy = store.sign_up("cy@agency.example")
accept = partial(members.accept, db, "acme", expires=TOMORROW)
assert accept("cy@agency.example", expires=TOMORROW - timedelta(days=2)).refusal == "expired"
assert accept("cy@agency.example", confirmed=True) == Acceptance(login=cy, refusal=None)
assert not store.signs_in(cy)
assert accept("dee@agency.example") == Acceptance(refusal="unassigned")
assert store.rows[accept("dee@agency.example", guest=True).login].roles == {"acme": ["visitor"]}
store.is_full = True
assert accept("eve@agency.example", guest=True).refusal == "full"
store.is_full = False

bob.leave()
fake.deliver(partial(members.receive, db))
assert (store.rows["2"].roles, store.people["2"]) == ({}, None)
checked = dict(customers=["first", 2], sign_up=store.sign_up, signs_in=store.signs_in)
check_logins(members, db, **checked)


async def main() -> None:
    engine = create_async_engine("sqlite+aiosqlite:///shop.db")
    members = AsyncMembers(**options)
    try:
        async with engine.connect() as db:
            assert (await members.profiles(db, "acme"))["1"].manager is None
            assert await members.due(db, "acme") == []
            assert (await members.accept(db, "acme", "eve@agency.example", expires=TOMORROW, guest=True)).login
            await check_logins_async(members, db, **checked)
    finally:
        await engine.dispose()


asyncio.run(main())
assert failures == [], failures
