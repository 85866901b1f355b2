#!/usr/bin/python3 -B
# test: database/python_takes_sessions_and_connections_of_sqlalchemy needs=clients sync
"""Runs each case for each kind of `db`, on PostgreSQL and SQLite.

The argument is `sync` or `async`. tests/frameworks/python runs `async`, and both on SQLAlchemy 2.
"""
import asyncio
import sys
import threading
from contextlib import suppress
from functools import partial
from itertools import product
from tempfile import TemporaryDirectory
from typing import Any
from unittest import TestCase

from sqlalchemy import delete, exc, text

from harness import cases_of, passes, report
from postgres import postgres
from rig import OKTA, PATIENCE_S, Customer, claims, cleanup, relay
from scim import same
from sqlalchemy_app import KINDS, Application, Call, engines, library, loop, transaction, wait
from web import connections

IS_ASYNC = sys.argv[1] == "async"
raises = TestCase().assertRaisesRegex


def a_leaver_loses_the_ticket(app: Application, customer: Customer) -> None:
    user = customer.assign("ann")
    ticket = app.call("admit", customer.name, claims("ann")).ticket
    same(app.call("valid", ticket).id, "ann")
    customer.erase(user)
    app.receive(customer)
    same(app.call("valid", ticket), None)
    same(app.committed("end_sessions"), ["ann"])


def a_rollback_undoes_a_sign_in(app: Application, customer: Customer) -> None:
    customer.assign("ann")
    with suppress(InterruptedError), transaction(app.db):
        wait(app.rollcall.admit(app.db, customer.name, claims("ann")))
        raise InterruptedError
    same(app.call("accounts", customer.name), [])
    same(app.committed("create"), [])


def a_failing_callback_is_rolled_back_alone(app: Application, customer: Customer) -> None:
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


def a_failure_to_end_sessions_fails_the_webhook(app: Application, customer: Customer) -> None:
    user = customer.assign("ann")
    app.call("admit", customer.name, claims("ann"))
    customer.deactivate(user)
    app.broken = {("end_sessions", "ann")}
    with raises(exc.IntegrityError, "callback"):
        app.receive(customer)
    same(app.failures, [])


def members_commit_by_themselves(app: Application, customer: Customer) -> None:
    query = text("SELECT person AS id FROM calls WHERE callback IN ('changed', 'own')")
    members = app.members(lambda db, *_: db.execute(query).all())
    wait(members.connect(app.db, customer.name, provider="okta"))
    assert customer.name in wait(members.customers(app.db))
    customer.go_live()
    for person in "ann", "bob":
        customer.assign(person)
    app.broken = {("changed", "bob")}
    body, headers = customer.webhook()
    same(wait(members.webhook(app.db, body.encode(), headers)), 204)
    same(wait(members.status(app.db, customer.name)).failing, ["bob"])
    app.broken.clear()
    wait(app.db.execute(text("INSERT INTO calls (callback, person) VALUES ('own', 'kim')")))
    wait(members.catch_up(app.db, customer.name))
    same([app.committed("changed"), app.committed("own")], [["ann", "bob"], ["kim"]])
    same(wait(members.rollcall.get(app.db, customer.name, "kim")).id, "kim")
    same(app.failures, ["IntegrityError"])


def members_find_a_leaver_without_a_webhook(app: Application, customer: Customer) -> None:
    """Each request to Rollcall is answered only once the event loop, if any, has had a turn."""
    def await_loop(path: str) -> None:
        if IS_ASYNC:
            asyncio.run_coroutine_threadsafe(asyncio.sleep(0), loop).result(PATIENCE_S)

    query = text("SELECT DISTINCT person AS id FROM calls WHERE callback = 'changed'")
    members = app.members(lambda db, *_: db.execute(query).all(), relay(await_loop))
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


def an_engine_is_refused(app: Application, customer: Customer) -> None:
    with raises(TypeError, r"`db` must be .*Session.*, not \w*Engine"):
        wait(app.rollcall.get(app.engine, customer.name, "ann"))


def autocommit_is_refused(app: Application, customer: Customer) -> None:
    with raises(RuntimeError, "in a transaction"):
        wait(app.rollcall.add(app.open(isolation_level="AUTOCOMMIT"), customer.name, "ann"))


def postgresql_stays_usable_after_a_lock_timeout(app: Application, customer: Customer) -> None:
    app.configure(lock_timeout=0.2)
    holder = app.open()
    with transaction(holder), transaction(app.db):
        wait(app.rollcall.add(holder, customer.name, "ann"))
        wait(app.db.execute(text("INSERT INTO calls (callback, person) VALUES ('own', 'kim')")))
        with raises(library.Unavailable, "locked"):
            wait(app.rollcall.add(app.db, customer.name, "bob"))
    same(app.committed("own"), ["kim"])


def postgresql_errors_cannot_be_swallowed(app: Application, customer: Customer) -> None:
    def swallow(db: Any, account: Any) -> None:
        with suppress(exc.DBAPIError):
            db.execute(text("SELECT 1 / 0"))

    app.configure(changed=app.callback(swallow))
    customer.go_live()
    customer.assign("ann")
    app.receive(customer)
    assert app.failures
    same(app.committed("create"), ["ann"])


def async_calls_leave_the_loop_running_in_an_outage(app: Application, customer: Customer) -> None:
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
        sign_in = loop.create_task(app.rollcall.admit(other, customer.name, claims("ann")))
        assert wait(asyncio.to_thread(asked.wait, PATIENCE_S))
        same(app.call("valid", ticket).id, "ann")
        assert not sign_in.done()
        recovered.set()
        same(wait(sign_in).id, "ann")


def async_objects_are_refused_by_the_plain_class(app: Application, customer: Customer) -> None:
    plain = library.Rollcall("http://127.0.0.1", "unused", tickets=True, create=print)
    with raises(TypeError, "Use AsyncRollcall"):
        plain.get(app.db, customer.name, "ann")


def _prepare(kind: str, engine: Any) -> tuple[Application, Customer]:
    app = Application(kind, engine)
    vars(connections).clear()  # nginx may have closed an idle one.
    customer = Customer()
    with transaction(app.db):
        wait(app.rollcall.migrate(app.db))
        wait(app.db.execute(delete(Call)))
    wait(app.rollcall.connect(app.db, customer.name, **OKTA, transaction=app.db.begin))
    return app, customer


def _applies(case: str, engine: Any) -> bool:
    if case.startswith("postgresql"):
        return engine.name == "postgresql"
    return IS_ASYNC or not case.startswith("async")


results = []
kinds = [kind for kind in KINDS if kind.lower().startswith("async") == IS_ASYNC]
with postgres(), TemporaryDirectory() as folder, engines(folder, IS_ASYNC) as both:
    for engine, kind, case in product(both, kinds, cases_of(globals())):
        if _applies(case.__name__, engine):
            with cleanup:
                results.append(passes(case, partial(_prepare, kind, engine)))
            if not results[-1]:
                print(f"    with {kind} on {engine.name}")
report(results)
