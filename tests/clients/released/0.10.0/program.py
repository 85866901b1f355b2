"""An application of 0.10.0. With the earlier ones it uses every export. It must run unchanged."""
import sqlite3
from functools import partial

from rollcall_client.testing import FakeServer

# Editors import a name from the module that defines it.
from rollcall_client.aio import AsyncMembers, AsyncRollcall
from rollcall_client.claims import from_broker, from_polis, from_saml
from rollcall_client.client import Rollcall
from rollcall_client.errors import ApiError, BadSignature, Refused, Unavailable
from rollcall_client.members.members import Members
from rollcall_client.members.rows import Row
from rollcall_client.members.status import MembersStatus, Waiting
from rollcall_client.options import Group
from rollcall_client.rules.records import Account
from rollcall_client.storage.schema import POSTGRES_SCHEMA, PROVISION_SCHEMA, SCHEMA
from rollcall_client.transport import HttpTransport, Transport

rows: dict[str, Row] = {}
failures: list[Exception] = []
domains = ["acme.example"]


def create(db: sqlite3.Connection, person: Account) -> str | None:
    return person.email if (person.email or "").endswith(tuple(domains)) else None


def changed(db: sqlite3.Connection, person: Account) -> None:
    if person.open:
        rows[person.id] = Row(person.id, person.email)
    else:
        rows.pop(person.id, None)


fake = FakeServer()
db = sqlite3.connect(":memory:")
members = Members(**fake.options, list=lambda db, customer, ids: rows.values(), create=create,
                  changed=changed, failed=lambda error, subject: failures.append(error))
members.migrate(db)
members.connect(db, 7, provider="okta")

acme = fake.customer("7")
ann = acme.join(email="ann@acme.example")
acme.join(email="kim@agency.example")
acme.go_live()
fake.deliver(partial(members.receive, db))
members.catch_up(db)
assert list(rows) == ["ann@acme.example"], rows

# Beside the timer, the call after an invitation does not ask about declined people.
domains.append("agency.example")
members.catch_up(db, 7)
assert list(rows) == ["ann@acme.example"], rows

# No webhook tells of this leaver.
ann.leave()
status: MembersStatus = members.status(db, 7)
assert (status.failing, status.differing, status.checked) == (["ann@acme.example"], {}, True), status
members.catch_up(db)
assert list(rows) == ["kim@agency.example"], rows

fake.down = True
assert not members.status(db, 7).checked
fake.down = False
members.disconnect(db, 7)
members.forget(db, 7)
assert (list(rows), failures) == (["kim@agency.example"], []), (rows, failures)
