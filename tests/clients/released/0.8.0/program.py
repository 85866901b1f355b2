"""An application of 0.8.0 that uses every export. It must run unchanged."""
import sqlite3
from typing import Any
from unittest import TestCase

from rollcall_client import POSTGRES_SCHEMA, PROVISION_SCHEMA, SCHEMA, from_broker, from_saml
from rollcall_client import Account, AsyncRollcall, Group, HttpTransport, Rollcall, Transport
from rollcall_client import ApiError, BadSignature, Refused, Unavailable
from rollcall_client.testing import FakeCustomer, FakeGroup, FakePerson, FakeServer

teams: dict[str, str] = {}
failures: list[Exception] = []
transport: Transport = HttpTransport()
converters = {"broker": from_broker, "saml": from_saml}


def create(db: sqlite3.Connection, account: Account) -> str | None:
    return account.email


def keep_team(db: sqlite3.Connection, group: Group) -> None:
    teams[group.id] = group.name


def status_of(error: ApiError) -> int:
    return error.status


async def account_of(calls: AsyncRollcall, db: Any, ticket: str) -> Account | None:
    return await calls.valid(db, ticket)


raises = TestCase().assertRaises
fake = FakeServer()
db = sqlite3.connect(":memory:")
rollcall = Rollcall(**fake.options, tickets=True, provision=True, create=create, group=keep_team,
                    failed=lambda error, subject: failures.append(error))
for statement in [*SCHEMA, *PROVISION_SCHEMA]:
    db.execute(statement)
assert all("CREATE" in statement for statement in POSTGRES_SCHEMA)
rollcall.add(db, "acme", 1, email="ann@acme.example")
assert rollcall.connect(db, "acme", **fake.sign_in) == {}

acme: FakeCustomer = fake.customer("acme")
ann: FakePerson = acme.join(email="ann@acme.example")
sales: FakeGroup = acme.add_group("Sales")
sales.add(ann)
acme.go_live()
fake.deliver(lambda body, headers: rollcall.receive(db, body, headers))
rollcall.catch_up(db, "acme")
account = rollcall.admit(db, "acme", ann.claims)
assert (account.id, [teams[group] for group in account.groups or []]) == ("1", ["Sales"])

fake.down = True
raises(Unavailable, rollcall.check, db, "acme", 1)
fake.down = False
ann.leave()
raises(BadSignature, rollcall.receive, db, b"{}", {})
fake.deliver(lambda body, headers: rollcall.receive(db, body, headers))
raises(Refused, rollcall.admit, db, "acme", ann.claims)
assert rollcall.valid(db, account.ticket) is None and not failures
