"""Tests that a webhook's wrong set-up names itself in each answer, and once in the log."""

import json
import sqlite3
from collections.abc import Callable

import pytest

from rollcall_client import Members
from rollcall_client.testing import FakeServer


def _start(**options: object) -> tuple[Members, sqlite3.Connection, bytes, dict[str, str]]:
    """Returns an application with these options, its database, and a signed webhook for it."""
    fake = FakeServer()
    db = sqlite3.connect(":memory:")
    callbacks = dict.fromkeys(["list", "create", "changed"], lambda *_: [])
    members = Members(**{**fake.options, **callbacks, **options})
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
