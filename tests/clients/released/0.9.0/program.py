"""An application of 0.9.0. With that of 0.8.0 it uses every export. It must run unchanged."""
import sqlite3
from dataclasses import astuple
from functools import partial
from typing import Any

from rollcall_client import Account, AsyncMembers, Members, MembersStatus, Row, Waiting, from_polis
from rollcall_client.testing import FakeServer

rows = {"owner": Row("owner", "owner@acme.example", "Owner", keep=True)}
failures: list[tuple[Exception, str, str | None]] = []
of_polis = partial(from_polis, issuer="polis", product="shop")


def create(db: sqlite3.Connection, person: Account) -> str | None:
    return person.email if (person.email or "").endswith("@acme.example") else None


def changed(db: sqlite3.Connection, person: Account) -> None:
    if person.open:
        rows[person.id] = Row(person.id, person.email)
    else:
        rows.pop(person.id, None)


async def status_of(calls: AsyncMembers, db: Any) -> MembersStatus:
    return await calls.status(db, "acme")


fake = FakeServer()
db = sqlite3.connect(":memory:")
members = Members(**fake.options, list=lambda db, customer, ids: rows.values(), create=create,
                  changed=changed, failed=lambda error, subject: failures.append((error, *subject)))
members.migrate(db)
assert "setup" in members.connect(db, "acme", provider="okta", name="Acme", settings={})

acme = fake.customer("acme")
ann = acme.join(email="ann@acme.example")
acme.join(email="kim@agency.example", name="Kim")
acme.go_live()
fake.deliver(partial(members.receive, db))
members.catch_up(db)
assert list(rows) == ["owner", "ann@acme.example"], rows

kim = Waiting("Kim", "kim@agency.example", former=None, removed=False)
expected = MembersStatus("live", "okta", [], [kim], [], ["owner"], [])
for down in False, True:
    fake.down = down
    status = members.status(db, "acme")
    assert astuple(status)[:7] == astuple(expected)[:7], status
fake.down = False

ann.leave()
assert members.webhook(db, b"{}", {}) == 401
fake.deliver(partial(members.receive, db))
members.catch_up(db, "acme")
members.disconnect(db, "acme")
assert members.status(db, "acme").state == "off"
members.forget(db, "acme")
assert (list(rows), failures) == (["owner"], []), (rows, failures)
