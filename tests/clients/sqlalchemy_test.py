"""Runs the cases for the kinds of `db`, on PostgreSQL and SQLite.

pytest must be able to import this file without SQLAlchemy.
"""
from __future__ import annotations

import asyncio
import threading
from collections.abc import Iterator
from contextlib import suppress
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any

import pytest

from driver_kinds import loop, transaction, wait
from rig import OKTA, PATIENCE_S, Customer, claims, cleanup, relay
from rollcall_client import Rollcall, Unavailable
from scim import same

if TYPE_CHECKING:
    from sqlalchemy_app import Application

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients")]

ASYNC_KINDS = ["AsyncSession", "async_scoped_session", "AsyncConnection"]
KINDS = ["Session", "scoped_session", "Connection", *ASYNC_KINDS]
#: The library treats a scoped session like its session, so only some cases run with one.
unscoped = pytest.mark.parametrize("kind", [kind for kind in KINDS if "scoped" not in kind])


@pytest.fixture(scope="module")
def engines(application_tokens: None, database: object) -> Iterator[dict[tuple[str, bool], Any]]:
    import sqlalchemy_app

    with TemporaryDirectory() as folder, sqlalchemy_app.engines(folder) as found:
        yield found


@pytest.fixture(params=["postgresql", "sqlite"])
def dialect(request: pytest.FixtureRequest) -> str:
    return request.param


@pytest.fixture(params=KINDS)
def kind(request: pytest.FixtureRequest) -> str:
    return request.param


@pytest.fixture
def app(engines: dict[tuple[str, bool], Any], kind: str, dialect: str) -> Iterator[Application]:
    from sqlalchemy_app import Application

    with cleanup:
        app = Application(kind, engines[dialect, kind in ASYNC_KINDS])
        with transaction(app.db):
            wait(app.rollcall.migrate(app.db))
            wait(app.db.execute(sql_text("DELETE FROM calls")))
        yield app


@pytest.fixture
def customer(app: Application) -> Customer:
    customer = Customer()
    wait(app.rollcall.connect(app.db, customer.name, **OKTA, transaction=app.db.begin))
    return customer


def sql_text(sql: str) -> Any:
    from sqlalchemy import text
    return text(sql)


def test_a_leaver_loses_the_ticket(app: Application, customer: Customer) -> None:
    user = customer.assign("ann")
    ticket = app.call("admit", customer.name, claims("ann")).ticket
    same(app.call("valid", ticket).id, "ann")
    customer.erase(user)
    app.receive(customer)
    same(app.call("valid", ticket), None)
    same(app.committed("end_sessions"), ["ann"])


@unscoped
def test_a_rollback_undoes_a_sign_in(app: Application, customer: Customer) -> None:
    customer.assign("ann")
    with suppress(InterruptedError), transaction(app.db):
        wait(app.rollcall.admit(app.db, customer.name, claims("ann")))
        raise InterruptedError
    same(app.call("accounts", customer.name), [])
    same(app.committed("create"), [])


def test_a_failing_callback_is_rolled_back_alone(app: Application, customer: Customer) -> None:
    customer.go_live()
    for person in "ann", "bob", "kim":
        customer.assign(person)
    app.broken = {("create", "ann"), ("changed", "bob")}
    app.receive(customer)
    assert set(app.failures) == {"IntegrityError"}, app.failures
    same(app.committed("create"), ["bob", "kim"])
    same(app.committed("changed"), ["kim"])

    app.broken.clear()
    wait(app.rollcall.catch_up(app.db, customer.name, transaction=app.db.begin))
    same(app.committed("changed"), ["ann", "bob", "kim"])


@unscoped
def test_a_failure_to_end_sessions_fails_the_webhook(app: Application, customer: Customer) -> None:
    from sqlalchemy.exc import IntegrityError

    user = customer.assign("ann")
    app.call("admit", customer.name, claims("ann"))
    customer.deactivate(user)
    app.broken = {("end_sessions", "ann")}
    with pytest.raises(IntegrityError, match="callback"):
        app.receive(customer)
    same(app.failures, [])


@unscoped
def test_an_engine_is_refused(app: Application, customer: Customer) -> None:
    with pytest.raises(TypeError, match=r"`db` must be .*Session.*, not \w*Engine"):
        wait(app.rollcall.get(app.engine, customer.name, "ann"))


@unscoped
def test_autocommit_is_refused(app: Application, customer: Customer) -> None:
    with pytest.raises(RuntimeError, match="in a transaction"):
        wait(app.rollcall.add(app.open(isolation_level="AUTOCOMMIT"), customer.name, "ann"))


@pytest.mark.parametrize("dialect", ["postgresql"])
@unscoped
def test_postgresql_stays_usable_after_a_lock_timeout(app: Application, customer: Customer) -> None:
    app.configure(lock_timeout=0.2)
    holder = app.open()
    with transaction(holder), transaction(app.db):
        wait(app.rollcall.add(holder, customer.name, "ann"))
        wait(app.db.execute(sql_text("INSERT INTO calls (callback, person) VALUES ('own', 'kim')")))
        with pytest.raises(Unavailable, match="locked"):
            wait(app.rollcall.add(app.db, customer.name, "bob"))
    same(app.committed("own"), ["kim"])


@pytest.mark.parametrize("dialect", ["postgresql"])
@unscoped
def test_postgresql_errors_cannot_be_swallowed(app: Application, customer: Customer) -> None:
    from sqlalchemy.exc import DBAPIError

    def swallow(db: Any, account: Any) -> None:
        with suppress(DBAPIError):
            db.execute(sql_text("SELECT 1 / 0"))

    app.configure(changed=app.callback(swallow))
    customer.go_live()
    customer.assign("ann")
    app.receive(customer)
    assert app.failures
    same(app.committed("create"), ["ann"])


@pytest.mark.parametrize("kind", ASYNC_KINDS)
class TestAsync:
    def test_async_calls_leave_the_loop_running_in_an_outage(
            self, app: Application, customer: Customer) -> None:
        """Rollcall stays silent until another call has ended on the same event loop."""
        asked = threading.Event()
        recovered = threading.Event()

        def stall(path: str) -> None:
            asked.set()
            recovered.wait(PATIENCE_S)

        customer.assign("ann")
        ticket = app.call("admit", customer.name, claims("ann")).ticket
        app.configure(url=relay(stall))
        other = app.open()
        with transaction(other):
            sign_in = loop().create_task(app.rollcall.admit(other, customer.name, claims("ann")))
            assert wait(asyncio.to_thread(asked.wait, PATIENCE_S))
            same(app.call("valid", ticket).id, "ann")
            assert not sign_in.done()
            recovered.set()
            same(wait(sign_in).id, "ann")

    def test_async_objects_are_refused_by_the_plain_class(
            self, app: Application, customer: Customer) -> None:
        plain = Rollcall("http://127.0.0.1", "unused", tickets=True, create=print)
        with pytest.raises(TypeError, match="Use AsyncRollcall"):
            plain.get(app.db, customer.name, "ann")
