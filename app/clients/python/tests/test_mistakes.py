"""Tests that a wrong set-up names itself: a webhook's in each answer, and once in the log."""

import json
import sqlite3
from collections.abc import Callable

import pytest
from login_store import Store, open_database

import rollcall_client
from rollcall_client import AsyncMembers, Members
from rollcall_client.testing import FakeServer


def _start(**options: object) -> tuple[Members, sqlite3.Connection, bytes, dict[str, str]]:
    """Returns an application with these options, its database, and a signed webhook for it."""
    fake = FakeServer()
    db = open_database()
    members = Members(**fake.options | options, logins=Store(), roles=["member"])
    members.migrate(db)
    members.connect(db, "acme", provider="okta")
    fake.customer("acme").go_live()
    webhooks = []
    fake.deliver(lambda *webhook: webhooks.append(webhook))
    return members, db, *webhooks[0]


@pytest.mark.parametrize(
    "options, parse, status, message",
    [
        ({"secret": "whsec_d3Jvbmc="}, bytes, 401, "endpoint's secret"),
        ({"secret": None}, bytes, 503, "missing or malformed"),
        ({"secret": "whsec_cut"}, bytes, 503, "missing or malformed"),
        ({}, json.loads, 503, "already parsed"),
        ({}, bytes.decode, 503, "already parsed"),
        ({}, lambda body: None, 503, "already parsed"),
    ],
)
def test_a_mistake_names_itself(
    options: dict, parse: Callable, status: int, message: str, caplog: pytest.LogCaptureFixture
) -> None:
    members, db, body, headers = _start(**options)
    caplog.clear()
    for _ in range(3):
        answer = members.webhook(db, parse(body), headers)
        assert answer == status
        assert message in answer.text and len(answer.text) <= 256
    assert len(caplog.records) == 1
    assert message in caplog.text


def test_no_answer_shows_the_applications_own_error() -> None:
    members, db, body, headers = _start()
    db.execute("DROP TABLE rollcall_items")
    answer = members.webhook(db, body, headers)
    assert (answer, answer.text) == (503, "")


@pytest.mark.parametrize("name", ["list", "create", "changed", "app", "domains"])
@pytest.mark.parametrize("store", [{}, {"logins": Store(), "roles": ["member"]}])
@pytest.mark.parametrize("kind", [Members, AsyncMembers])
def test_a_callback_is_refused_with_the_guide(kind: type, store: dict, name: str) -> None:
    message = f'Remove `{name}`.*`logins`.*"Write the store" in docs/guides/provisioning.md'
    with pytest.raises(TypeError, match=message):
        kind(None, None, **store, **{name: print})


@pytest.mark.parametrize("name", ["Owns", "Row"])
def test_the_import_of_a_callbacks_type_names_the_guide(name: str) -> None:
    with pytest.raises(ImportError, match="docs/guides/provisioning.md"):
        getattr(rollcall_client, name)
    assert not hasattr(rollcall_client, name + "s")
