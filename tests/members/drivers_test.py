"""One set of cases for each kind of `db`: only the call fails, and the pool loses nothing."""
import json
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from functools import partial
from itertools import count
from typing import Any

import pytest

from driver_kinds import KINDS, Kind, wait
from postgres import postgres, query
from rig import DOMAIN
from rollcall_client import AsyncMembers, Members
from rollcall_client.testing import FakeServer
from scim import same
from small_store import ROLES, SmallStore

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients")]

TABLES = """
    CREATE TABLE members (id text PRIMARY KEY);
    CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''No.''; END'"""
numbers = count()


class _Application:
    """It has one live customer, and its `add_member` ends by calling `fault` for Bob."""

    def __init__(self, kind: Kind) -> None:
        self.kind = kind
        self.name = f"customer-{next(numbers)}"
        self.fake = FakeServer()
        self.failures: list[Exception] = []
        self.fault: Callable[[Any], object] | None = None
        self.members = (AsyncMembers if kind.is_async else Members)(
            **self.fake.options, logins=SmallStore(self._read, self._add, self._remove),
            roles=ROLES, failed=lambda error, _: self.failures.append(error))
        query("DELETE FROM members")
        self.call("migrate")
        self.call("connect", self.name, provider="okta")
        self.fake.customer(self.name).verify(DOMAIN)
        self.fake.customer(self.name).go_live()
        self.call("catch_up", self.name)
        self.ann = self.join("ann")
        self.deliver()

    def call(self, name: str, *arguments: Any, **options: Any) -> Any:
        return wait(getattr(self.members, name)(self.kind.db(), *arguments, **options))

    def join(self, name: str) -> Any:
        return self.fake.customer(self.name).join(email=f"{name}@{DOMAIN}")

    def deliver(self) -> None:
        self.fake.deliver(partial(self.call, "receive"))

    def _read(self, db: Any) -> list[str]:
        return [id for [id] in self.kind.run(db, "TABLE members")]

    def _add(self, db: Any, id: str) -> None:
        self.kind.run(db, f"INSERT INTO members VALUES ('{id}')")
        if self.fault and id == "bob":
            self.fault(db)

    def _remove(self, db: Any, id: str) -> None:
        self.kind.run(db, f"DELETE FROM members WHERE id = '{id}'")


@pytest.fixture(scope="module")
def database() -> Iterator[None]:
    with postgres(lock_timeout="30s"):
        query(TABLES)
        yield


@pytest.fixture(params=list(KINDS))
def app(request: pytest.FixtureRequest, database: None) -> Iterator[_Application]:
    with closing(KINDS[request.param]()) as kind:
        yield _Application(kind)


def _has(*names: str) -> None:
    same(query("SELECT id FROM members ORDER BY 1"), list(names))
    same(query("SELECT query FROM pg_stat_activity WHERE state ~ 'in transaction'"), [])


def _terminate_backends(*_: Any) -> None:
    query("""SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity
        WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()""")


def _fails(call: Callable[[], object]) -> None:
    try:
        call()
    except Exception:
        return
    raise AssertionError("The call has succeeded.")


def _recovers(app: _Application, *others: str) -> None:
    _has("ann", *others)
    app.fault = None
    app.failures.clear()
    app.ann.leave()
    app.deliver()
    app.call("catch_up", app.name)
    same(app.failures, [])
    _has("bob", *others)


def _fails_only_for_bob(app: _Application, fault: Callable[[Any], object]) -> None:
    app.fault = fault
    app.join("bob")
    app.join("eve")
    app.deliver()
    assert app.failures
    _recovers(app, "eve")


def test_the_job_confirms_a_removal(app: _Application) -> None:
    app.ann.leave()
    app.call("catch_up", app.name)
    _has()
    report = json.loads(app.fake.send("GET", f"/directories/{app.name}/report", {}, None, 1)[2])
    same([report["sequence"], report["remaining"], app.failures], [report["newest"], 0, []])


def test_a_callback_raises(app: _Application) -> None:
    _fails_only_for_bob(app, lambda _: 1 / 0)


def test_a_statement_of_a_callback_fails(app: _Application) -> None:
    _fails_only_for_bob(app, lambda db: app.kind.run(db, "SELECT 1 / 0"))


def test_a_commit_fails(app: _Application) -> None:
    query("""CREATE CONSTRAINT TRIGGER refuse AFTER UPDATE ON rollcall_customers
        INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION refuse()""")
    try:
        _fails(lambda: app.call("disconnect", app.name))
    finally:
        query("DROP TRIGGER refuse ON rollcall_customers")
    app.join("bob")
    _recovers(app)


def test_the_connection_breaks_at_begin(app: _Application) -> None:
    app.join("bob")
    _terminate_backends()
    _fails(lambda: app.call("disconnect", app.name))
    _recovers(app)


def test_the_connection_breaks_after_a_read(app: _Application) -> None:
    app.call("status", app.name)  # Without autocommit, its transaction stays open.
    test_the_connection_breaks_at_begin(app)


def test_the_connection_breaks_at_a_read(app: _Application) -> None:
    app.join("bob")
    _terminate_backends()
    _fails(lambda: app.call("status", app.name))
    _recovers(app)


def test_the_connection_breaks_in_a_callback(app: _Application) -> None:
    app.fault = _terminate_backends
    app.join("bob")
    _fails(app.deliver)
    _recovers(app)


def test_a_callback_hides_that_the_connection_broke(app: _Application) -> None:
    def fault(db: Any) -> None:
        with suppress(Exception):
            app.kind.run(db, "SELECT pg_terminate_backend(pg_backend_pid())")

    app.fault = fault
    app.join("bob")
    _fails(app.deliver)
    _recovers(app)
