"""The kinds of `db` on PostgreSQL. Each is kept across calls, as by an application's timer."""
import asyncio
import inspect
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache, partial
from importlib import import_module
from typing import Any

#: If this one connection leaks, the next call fails.
POOL = {"pool_size": 1, "max_overflow": 0}


@cache
def loop() -> asyncio.AbstractEventLoop:
    return asyncio.new_event_loop()


def wait(result: Any) -> Any:
    return loop().run_until_complete(result) if inspect.isawaitable(result) else result


@contextmanager
def transaction(db: Any) -> Iterator[None]:
    begun = wait(db.begin())
    try:
        yield
        wait(begun.commit())
    except Exception:
        wait(begun.rollback())
        raise


class Kind:
    is_async = False
    connection: Any

    def db(self) -> Any:
        return self.connection

    def run(self, db: Any, sql: str) -> list[Any]:
        with db.cursor() as cursor:
            cursor.execute(sql)
            return cursor.fetchall() if cursor.description else []

    def close(self) -> None:
        wait(self.connection.close())


class Psycopg(Kind):
    """A bare connection cannot reconnect, so the application replaces a closed one."""

    def __init__(self, package: str, autocommit: bool) -> None:
        self._package = import_module(package)
        self._autocommit = autocommit
        self.connection = None

    def db(self) -> Any:
        if self.connection is None or self.connection.closed:
            self.connection = self._package.connect("")
            self.connection.autocommit = self._autocommit
        return self.connection


class Django(Kind):
    def __init__(self) -> None:
        settings = import_module("django.conf").settings
        if not settings.configured:
            database = {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"}
            settings.configure(DATABASES={"default": database})
            import_module("django").setup()
        self.connection = import_module("django.db").connection


class SqlAlchemy(Kind):
    def __init__(self, is_async: bool, is_session: bool) -> None:
        self.is_async = is_async
        if is_async:
            aio = import_module("sqlalchemy.ext.asyncio")
            self._engine = aio.create_async_engine("postgresql+asyncpg://", **POOL)
            session = aio.AsyncSession
        else:
            create = import_module("sqlalchemy").create_engine
            self._engine = create("postgresql+psycopg2://", **POOL)
            session = import_module("sqlalchemy.orm").Session
        self.connection = session(self._engine) if is_session else wait(self._engine.connect())

    def run(self, db: Any, sql: str) -> list[Any]:
        result = db.execute(import_module("sqlalchemy").text(sql))
        if self.is_async:
            result = import_module("sqlalchemy.util").await_only(result)
        return list(result) if result.returns_rows else []

    def close(self) -> None:
        super().close()
        wait(self._engine.dispose())


KINDS: dict[str, Callable[[], Kind]] = {
    "psycopg2": partial(Psycopg, "psycopg2", autocommit=False),
    "psycopg2 in autocommit": partial(Psycopg, "psycopg2", autocommit=True),
    "psycopg": partial(Psycopg, "psycopg", autocommit=False),
    "psycopg in autocommit": partial(Psycopg, "psycopg", autocommit=True),
    "django": Django,
    "sqlalchemy Session": partial(SqlAlchemy, is_async=False, is_session=True),
    "sqlalchemy Connection": partial(SqlAlchemy, is_async=False, is_session=False),
    "asyncpg AsyncSession": partial(SqlAlchemy, is_async=True, is_session=True),
    "asyncpg AsyncConnection": partial(SqlAlchemy, is_async=True, is_session=False),
}
