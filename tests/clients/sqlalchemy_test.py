"""Runs each case for each kind of `db`, on PostgreSQL and SQLite.

pytest must be able to import this file without SQLAlchemy.
"""
from __future__ import annotations

import asyncio
import threading
from collections.abc import AsyncIterator, Iterator
from contextlib import suppress
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any

import pytest

from driver_kinds import loop, transaction, wait
from rig import DOMAIN, FRONT, OKTA, PATIENCE_S, Customer, claims, cleanup, relay, tokens
from rollcall_client import AsyncMembers, Rollcall, Unavailable
from scim import request, same
from small_store import ROLES, SmallStore, row_of

if TYPE_CHECKING:
    from sqlalchemy_app import Application

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients")]

ASYNC_KINDS = ["AsyncSession", "async_scoped_session", "AsyncConnection"]
KINDS = ["Session", "scoped_session", "Connection", *ASYNC_KINDS]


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
            wait(app.db.execute(_text("DELETE FROM calls")))
        yield app


@pytest.fixture
def customer(app: Application) -> Customer:
    customer = Customer()
    wait(app.rollcall.connect(app.db, customer.name, **OKTA, transaction=app.db.begin))
    return customer


def _text(sql: str) -> Any:
    from sqlalchemy import text
    return text(sql)


def _verify_domain(customer: Customer) -> None:
    request("POST", f"{customer.root}/domains", {"name": DOMAIN})
    request("PATCH", f"{customer.root}/domains/{DOMAIN}", {"verified": True})


def test_a_leaver_loses_the_ticket(app: Application, customer: Customer) -> None:
    user = customer.assign("ann")
    ticket = app.call("admit", customer.name, claims("ann")).ticket
    same(app.call("valid", ticket).id, "ann")
    customer.erase(user)
    app.receive(customer)
    same(app.call("valid", ticket), None)
    same(app.committed("end_sessions"), ["ann"])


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


def test_a_failure_to_end_sessions_fails_the_webhook(app: Application, customer: Customer) -> None:
    from sqlalchemy.exc import IntegrityError

    user = customer.assign("ann")
    app.call("admit", customer.name, claims("ann"))
    customer.deactivate(user)
    app.broken = {("end_sessions", "ann")}
    with pytest.raises(IntegrityError, match="callback"):
        app.receive(customer)
    same(app.failures, [])


def test_members_commit_by_themselves(app: Application, customer: Customer) -> None:
    members = app.members()
    _verify_domain(customer)
    wait(members.connect(app.db, customer.name, provider="okta"))
    assert customer.name in wait(members.customers(app.db))
    customer.go_live()
    for person in "ann", "bob":
        customer.assign(person)
    app.broken = {("add_member", "bob")}
    body, headers = customer.webhook()
    same(wait(members.webhook(app.db, body.encode(), headers)), 204)
    same(wait(members.status(app.db, customer.name)).failing, ["bob"])
    app.broken.clear()
    wait(app.db.execute(_text("INSERT INTO calls (callback, person) VALUES ('own', 'kim')")))
    wait(members.catch_up(app.db, customer.name))
    same([app.committed("add_member"), app.committed("own")], [["ann", "bob"], ["kim"]])
    same(wait(members.rollcall.get(app.db, customer.name, "kim")).id, "kim")
    same(app.failures, ["IntegrityError"])


@pytest.mark.parametrize("kind", ASYNC_KINDS)
@pytest.mark.parametrize("dialect", ["postgresql"])
def test_async_members_take_a_generator_and_a_transaction(
        app: Application, customer: Customer) -> None:
    class Store(SmallStore):
        async def members(self, db: Any, org: str, ids: object) -> AsyncIterator[Any]:
            for [person] in await db.execute(_text("SELECT 'kim'")):
                yield row_of(org, person)

    failures: list[Exception] = []
    members = AsyncMembers(f"http://127.0.0.1:{FRONT}", tokens["admin"], roles=ROLES,
                           logins=Store(read=lambda db: ["kim"]),
                           failed=lambda error, _: failures.append(error))
    wait(members.connect(app.db, customer.name, provider="okta", transaction=app.db.begin))
    wait(members.catch_up(app.db, customer.name, transaction=app.db.begin))
    same([wait(members.status(app.db, customer.name)).unmanaged, failures], [["kim"], []])


@pytest.mark.parametrize("dialect", ["postgresql"])
def test_members_inside_begin_name_the_cause(app: Application, customer: Customer) -> None:
    async def disconnect() -> None:
        async with app.db.begin():
            await members.disconnect(app.db, customer.name)

    members = app.members()
    with pytest.raises(RuntimeError, match="commits by itself"):
        if app.is_async:
            wait(disconnect())
        else:
            with app.db.begin():
                members.disconnect(app.db, customer.name)


def test_members_admit_a_joiner_of_a_new_domain(app: Application, customer: Customer) -> None:
    members = app.members()
    customer.go_live()
    customer.assign("ann")
    body, headers = customer.webhook()
    wait(members.receive(app.db, body.encode(), headers))
    same(app.committed("add_member"), [])
    _verify_domain(customer)
    wait(members.catch_up(app.db, customer.name))
    same([app.committed("add_member"), app.failures], [["ann"], []])


def test_members_find_a_leaver_without_a_webhook(app: Application, customer: Customer) -> None:
    """Each request to Rollcall is answered only once the event loop, if any, has had a turn."""
    def await_loop(path: str) -> None:
        if app.is_async:
            asyncio.run_coroutine_threadsafe(asyncio.sleep(0), loop()).result(PATIENCE_S)

    members = app.members(relay(await_loop))
    _verify_domain(customer)
    wait(members.catch_up(app.db, customer.name))
    customer.go_live()
    ann = customer.assign("ann")
    body, headers = customer.webhook()
    wait(members.receive(app.db, body.encode(), headers))
    customer.deactivate(ann)
    status = wait(members.status(app.db, customer.name))
    same([status.failing, status.checked], [["ann"], True])
    wait(members.catch_up(app.db, customer.name))
    same(wait(members.rollcall.get(app.db, customer.name, "ann")).open, False)
    same(app.failures, [])


def test_an_engine_is_refused(app: Application, customer: Customer) -> None:
    with pytest.raises(TypeError, match=r"`db` must be .*Session.*, not \w*Engine"):
        wait(app.rollcall.get(app.engine, customer.name, "ann"))


def test_autocommit_is_refused(app: Application, customer: Customer) -> None:
    with pytest.raises(RuntimeError, match="in a transaction"):
        wait(app.rollcall.add(app.open(isolation_level="AUTOCOMMIT"), customer.name, "ann"))


@pytest.mark.parametrize("dialect", ["postgresql"])
def test_postgresql_stays_usable_after_a_lock_timeout(app: Application, customer: Customer) -> None:
    app.configure(lock_timeout=0.2)
    holder = app.open()
    with transaction(holder), transaction(app.db):
        wait(app.rollcall.add(holder, customer.name, "ann"))
        wait(app.db.execute(_text("INSERT INTO calls (callback, person) VALUES ('own', 'kim')")))
        with pytest.raises(Unavailable, match="locked"):
            wait(app.rollcall.add(app.db, customer.name, "bob"))
    same(app.committed("own"), ["kim"])


@pytest.mark.parametrize("dialect", ["postgresql"])
def test_postgresql_errors_cannot_be_swallowed(app: Application, customer: Customer) -> None:
    from sqlalchemy.exc import DBAPIError

    def swallow(db: Any, account: Any) -> None:
        with suppress(DBAPIError):
            db.execute(_text("SELECT 1 / 0"))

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
