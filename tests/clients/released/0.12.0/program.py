"""An application of 0.12.0. With the earlier ones it uses every export. It must run unchanged."""
import json
import sqlite3
from functools import partial

from rollcall_client import Account, Members, Rollcall, Row, WebhookStatus
from rollcall_client.testing import FakeServer

# Editors import a name from the module that defines it.
from rollcall_client.members.members import WebhookStatus as DefinedStatus

rows: dict[str, Row] = {}
changes: list[str] = []
failures: list[Exception] = []


def changed(db: sqlite3.Connection, person: Account) -> None:
    changes.append(person.id)
    rows[person.id] = Row(person.id, person.email)


def get(path: str):
    return json.loads(fake.send("GET", f"/directories/acme/{path}", {}, None, 1)[2])


fake = FakeServer()
db = sqlite3.connect(":memory:")
options = dict(fake.options, report=True, changed=changed, create=lambda db, person: person.email,
               list=lambda db, customer, ids: rows.values(),
               failed=lambda error, subject: failures.append(error))
members = Members(**options)
members.migrate(db)
members.connect(db, "acme", provider="okta")
acme = fake.customer("acme")
acme.join(email="ann@acme.example")
acme.go_live()
fake.deliver(partial(members.receive, db))
members.catch_up(db)
assert list(rows) == ["ann@acme.example"], rows

# A full sync repeats a callback only with the option.
for repeats in False, True:
    changes.clear()
    fake.send("POST", "/webhooks/1/sync", {}, b'{"directory": "acme"}', 1)
    fake.deliver(partial(Members(**options, repeat_callbacks=repeats).receive, db))
    assert changes == (["ann@acme.example"] if repeats else []), changes
Rollcall(**fake.options, create=lambda db, person: None, end_sessions=changed,
         repeat_callbacks=True)

# The answer names a mistake in the set-up.
status: WebhookStatus = members.webhook(db, b"{}", {})
assert isinstance(status, DefinedStatus) and status == 401 and status.text, status
assert (WebhookStatus(204).text, WebhookStatus(503, "why").text, failures) == ("", "why", [])

# The job repeats a lost `disconnect`.
fake.down = True
members.disconnect(db, "acme")
fake.down = False
assert get("report")["connected"] is True
members.catch_up(db)
assert (get("report")["connected"], members.customers(db)) == (False, [])
