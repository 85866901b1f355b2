"""In autocommit mode, Python's library begins a transaction itself, and must always end it."""
import sqlite3
from typing import Any

import pytest

from postgres import query
from rollcall_client import Rollcall
from rollcall_client.testing import FakeServer

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.usefixtures("database")]

FAILS_AT_COMMIT = """
    PRAGMA foreign_keys = ON;
    CREATE TABLE orphans (id PRIMARY KEY, parent REFERENCES orphans DEFERRABLE INITIALLY DEFERRED);
    CREATE TRIGGER orphan AFTER UPDATE ON rollcall_accounts
        BEGIN INSERT INTO orphans VALUES (random(), 0); END"""


@pytest.fixture
def rollcall() -> Rollcall:
    return Rollcall(**FakeServer().options, tickets=True, create=lambda *_: None)


def _engine(url: str, driver: object, **options: str) -> Any:
    import sqlalchemy
    return sqlalchemy.create_engine(url, creator=lambda: driver, **options)


def test_a_failed_commit_of_sqlite_is_rolled_back(rollcall: Rollcall) -> None:
    for wrap in (lambda db: db,
                 lambda db: _engine("sqlite://", db, isolation_level="AUTOCOMMIT").connect()
                 .connection):
        driver = sqlite3.connect(":memory:")
        with driver:
            rollcall.migrate(driver)
            rollcall.exempt(driver, "acme", "kim")
        driver.executescript(FAILS_AT_COMMIT)
        driver.isolation_level = None
        db = wrap(driver)
        with pytest.raises(Exception, match="FOREIGN KEY"):
            rollcall.check(db, "acme", "kim", lock=False)  # It writes the first ticket.
        assert not driver.in_transaction


def _interrupted(before: str = "", after: str = "") -> Any:
    """Returns a connection that raises around these statements, as a signal's handler would."""
    import psycopg2

    class Cursor(psycopg2.extensions.cursor):
        def execute(self, sql: str, values: object = None) -> None:
            if sql not in before.split():
                super().execute(sql, values)
            if sql in (*before.split(), after):
                raise TimeoutError(sql)

    db = psycopg2.connect("", cursor_factory=Cursor)
    db.autocommit = True
    return db


def test_the_next_write_is_stored_after_an_interrupted_begin_or_commit(rollcall: Rollcall) -> None:
    for table, db in ("one", _interrupted(after="BEGIN")), ("two", _interrupted(before="COMMIT")):
        with pytest.raises(TimeoutError, match="BEGIN|COMMIT"):
            rollcall.migrate(db)
        db.cursor().execute(f"CREATE TABLE {table} ()")
        assert query("SELECT to_regclass(%s)", table) == [table]


def test_a_connection_that_cannot_roll_back_is_closed(rollcall: Rollcall) -> None:
    for wrap in lambda db: db, lambda db: _engine("postgresql+psycopg2://", db).raw_connection():
        driver = _interrupted(before="COMMIT ROLLBACK")
        db = wrap(driver)
        with pytest.raises(TimeoutError, match="COMMIT"):
            rollcall.migrate(db)
        assert driver.closed
