"""A small application on SQLAlchemy, for each kind of `db` that the library takes."""
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from types import SimpleNamespace
from typing import Any

from sqlalchemy import Column, Integer, Text, create_engine, insert, orm, text
from sqlalchemy.ext import asyncio as aio

import rollcall_client as library
from driver_kinds import transaction, wait
from rig import FRONT, PATIENCE_S, SECRET, Customer, cleanup, tokens
from rollcall_client.logins.store import REQUIRED_METHODS
from small_store import ROLES, SmallStore

Base = orm.declarative_base()

KINDS = {
    "Session": lambda engine: orm.Session(engine, autoflush=False),
    "scoped_session": lambda engine: orm.scoped_session(orm.sessionmaker(engine)),
    "Connection": lambda engine: engine.connect(),
    "AsyncSession": aio.AsyncSession,
    "async_scoped_session": lambda engine: aio.async_scoped_session(
        orm.sessionmaker(engine, class_=aio.AsyncSession), scopefunc=lambda: "one scope"),
    "AsyncConnection": lambda engine: wait(engine.connect()),
}


class Call(Base):
    __tablename__ = "calls"
    id = Column(Integer, primary_key=True)
    callback = Column(Text, nullable=False)
    person = Column(Text)


class Application:
    """Each callback stores a `Call`, which violates a constraint if it is in `broken`."""

    def __init__(self, kind: str, engine: Any) -> None:
        self.kind = kind
        self.engine = engine
        self.is_async = isinstance(engine, aio.AsyncEngine)
        self.db = self.open()
        self.broken: set[tuple[str, str]] = set()
        self.failures: list[str] = []
        self.configure()

    def open(self, **options: str) -> Any:
        db = KINDS[self.kind](self.engine.execution_options(**options))
        cleanup.callback(lambda: wait(db.close()))
        return db

    def configure(self, **options: Any) -> None:
        usual = {"url": f"http://127.0.0.1:{FRONT}", "token": tokens["admin"], "secret": SECRET,
                 "timeout": PATIENCE_S, "tickets": True, "provision": True,
                 "failed": lambda error, _: self.failures.append(type(error).__name__)}
        for name in "create", "changed", "end_sessions":
            usual[name] = self.callback(partial(self._record, name))
        client = library.AsyncRollcall if self.is_async else library.Rollcall
        self.rollcall = client(**usual | options)

    def members(self, url: str = f"http://127.0.0.1:{FRONT}") -> Any:
        """Whoever has a call of `add_member`, or an "own" one, is a member."""
        store = SmallStore(_read_members, partial(self._add_call, "add_member"), _remove_member)
        methods = {name: self.callback(getattr(store, name)) for name in REQUIRED_METHODS}
        client = library.AsyncMembers if self.is_async else library.Members
        return client(url, tokens["admin"], secret=SECRET, timeout=PATIENCE_S,
                      logins=SimpleNamespace(**methods), roles=ROLES,
                      failed=lambda error, _: self.failures.append(type(error).__name__))

    def callback(self, function: Callable) -> Callable:
        async def coroutine(db: Any, *arguments: Any) -> Any:
            session = db() if callable(db) else db
            return await session.run_sync(function, *arguments)

        return coroutine if self.is_async else function

    def call(self, name: str, *arguments: Any) -> Any:
        with transaction(self.db):
            return wait(getattr(self.rollcall, name)(self.db, *arguments))

    def receive(self, customer: Customer) -> None:
        body, headers = customer.webhook()
        self.call("receive", body.encode(), headers)

    def committed(self, callback: str) -> list[str]:
        """Returns the people of this callback, as another connection sees them."""
        other = self.open()
        query = text("SELECT DISTINCT person FROM calls WHERE callback = :name ORDER BY person")
        with transaction(other):
            return wait(other.execute(query, {"name": callback})).scalars().all()

    def _record(self, callback: str, db: Any, account: Any) -> str:
        person = account.id or account.email.split("@")[0]
        self._add_call(callback, db, person)
        return person

    def _add_call(self, callback: str, db: Any, person: str) -> None:
        row = {"callback": None if (callback, person) in self.broken else callback,
               "person": person}
        if hasattr(db, "add"):
            db.add(Call(**row))  # The library must flush this.
        else:
            db.execute(insert(Call).values(row))


def _read_members(db: Any) -> list[str]:
    query = text("SELECT DISTINCT person FROM calls WHERE callback IN ('add_member', 'own')")
    return db.execute(query).scalars().all()


def _remove_member(db: Any, person: str) -> None:
    db.execute(text("DELETE FROM calls WHERE person = :person"), {"person": person})


@contextmanager
def engines(folder: str) -> Iterator[dict[tuple[str, bool], Any]]:
    """Yields the engines by their dialect, and by whether they are asynchronous."""
    found = {
        ("postgresql", False): create_engine("postgresql+psycopg2://"),
        ("postgresql", True): aio.create_async_engine("postgresql+asyncpg://"),
        ("sqlite", False): create_engine(f"sqlite:///{folder}/application.db"),
        ("sqlite", True): aio.create_async_engine(f"sqlite+aiosqlite:///{folder}/application.db"),
    }
    for dialect in "postgresql", "sqlite":
        Base.metadata.create_all(found[dialect, False])
    try:
        yield found
    finally:
        for engine in found.values():
            wait(engine.dispose())
