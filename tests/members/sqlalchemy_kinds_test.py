"""Runs `Members` with each kind of SQLAlchemy's `db`, on PostgreSQL and SQLite.

pytest must be able to import this file without SQLAlchemy.
"""
from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from typing import TYPE_CHECKING, Any

import pytest

import sqlalchemy_test
from driver_kinds import loop, wait
from rig import DOMAIN, FRONT, PATIENCE_S, Customer, relay, tokens
from rollcall_client import AsyncMembers
from scim import request, same
from small_store import ROLES, SmallStore, row_of
from sqlalchemy_test import ASYNC_KINDS, dialect, engines, kind, sql_text  # noqa: F401

if TYPE_CHECKING:
    from sqlalchemy_app import Application

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients")]

app = sqlalchemy_test.app
customer = sqlalchemy_test.customer


def _verify_domain(customer: Customer) -> None:
    request("POST", f"{customer.root}/domains", {"name": DOMAIN})
    request("PATCH", f"{customer.root}/domains/{DOMAIN}", {"verified": True})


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
    wait(app.db.execute(sql_text("INSERT INTO calls (callback, person) VALUES ('own', 'kim')")))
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
            for [person] in await db.execute(sql_text("SELECT 'kim'")):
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
