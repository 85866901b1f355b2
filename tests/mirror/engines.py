"""Two applications that take the same steps: one with Python's `Members`, and one with a mirror.

Each has its own directory, and its own tables behind the same store.
"""
import sqlite3
import sys
from abc import ABC, abstractmethod
from collections.abc import Callable
from dataclasses import asdict
from datetime import datetime
from typing import Any

import pytest

from customer import PROVIDERS
from job import ROOT, Job
from relayed_store import OLD_PASSWORD, TABLES, Tables
from scim import FRONT
from server import api, new_token, url_of
from shop import Shop

sys.path.append(str(ROOT / "app/clients/python"))
from rollcall_client import LoginRow, Members  # noqa: E402

ROLES = ["admin", "member"]
DOMAIN = "maple.example"
EXPIRES = "2999-01-01T00:00:00Z"


class Store(Tables):
    seats = 1000

    def has_seat(self, org: str) -> bool:
        return len(self.members(org)) < self.seats


class Engine(ABC):
    """One application with its customer. Each public method is a step of a story."""

    def __init__(self, org: str, store: Store) -> None:
        self.org, self.store = org, store
        self.people: dict[str, Any] = {}

    @abstractmethod
    def _connect(self) -> None: ...

    @abstractmethod
    def _accept(self, email: str, **flags: bool) -> dict: ...

    @abstractmethod
    def _run(self) -> dict:
        """Runs the job, and returns the status."""

    def connect(self, provider: str) -> None:
        self._connect()
        root = f"/directories/{self.org}"
        api("POST", f"{root}/domains", {"name": DOMAIN})
        api("PATCH", f"{root}/domains/{DOMAIN}", {"verified": True})
        token = new_token("write", directory=self.org)
        self.idp = PROVIDERS[provider](f"{url_of(FRONT)}{root}/scim/v2", token)
        api("PUT", f"{root}/mappings/{self.idp.group('Admins')}", {"roles": ["admin"]})

    def go_live(self) -> None:
        api("PATCH", f"/directories/{self.org}", {"live": True})

    def join(self, name: str, email: str) -> None:
        person = self.people.setdefault(name, self.idp.person(name, email))
        person.email = email
        self.idp.join(person)

    def leave(self, name: str) -> None:
        self.idp.leave(self.people[name])

    def delete(self, name: str) -> None:
        self.idp.delete(self.people[name])

    def rename(self, name: str, email: str) -> None:
        self.idp.rename(self.people[name], email)

    def regroup(self, name: str) -> None:
        self.idp.set_groups(self.people[name], {"Admins"} - set(self.people[name].groups))

    def sign_up(self, email: str, role: str, verified: bool, staff: bool) -> None:
        login = self.store.insert(email, "Old", verified, OLD_PASSWORD, staff)
        if role:
            self.set_role(login, role)

    def set_role(self, login: str, role: str) -> None:
        self.remove(login)
        self.store.add_member(self.org, login, [role])

    def remove(self, login: str) -> None:
        self.store.remove_member(self.org, login)

    def share(self, login: str) -> None:
        self.store.add_member("oak", login, ["member"])

    def edit(self, login: str, email: str, verified: bool) -> None:
        self.store.sql("UPDATE logins SET email = {}, verified = {} WHERE id = {}",
                       email, verified, int(login))

    def retire(self, login: str) -> None:
        self.store.sql("UPDATE logins SET email = NULL, hidden = 1 WHERE id = {}", int(login))

    def limit_seats(self, count: int) -> None:
        self.store.seats = count

    def accept(self, email: str, guest: bool, confirmed: bool) -> str:
        answer = self._accept(email, guest=guest, confirmed=confirmed)
        return answer["refusal"] or f"login {answer['login']}"

    def run(self) -> dict:
        """Runs the job, and returns what the engines must agree on."""
        status = {field: value or [] for field, value in self._run().items()}
        view = {f"login {row['id']}": self._describe(row) for row in self.store.rows("TRUE")}
        view |= {f"waiting {one['name']}": one["reason"] for one in status["waiting"]}
        view |= {field: sorted(status[field]) for field in ("unmanaged", "failing", "differing")}
        return view | {"state": status["state"], "pending": len(status["pending"])}

    def _describe(self, row: dict) -> str:
        facts = [row["email"], row["name"], *row["roles"].get(self.org, ["out"]),
                 not row["verified"] and "unverified", row["staff"] and "staff",
                 self.store.signs_in(row["id"]) and "old-password"]
        return " ".join(filter(None, facts))


class MembersEngine(Engine):
    def __init__(self, org: str, token: str, db: sqlite3.Connection) -> None:
        super().__init__(org, Store(lambda statement: db.execute(statement).fetchall()))
        self.db = db
        db.executescript("CREATE TABLE logins (id); CREATE TABLE memberships (org);"
                         + TABLES.format(collation=""))
        self.members = Members(url_of(FRONT), token, logins=_Logins(self.store), roles=ROLES,
                               timeout=300, failed=self._fail)
        self.members.migrate(db)

    def _fail(self, error: Exception, _subject: object) -> None:
        pytest.fail(f"`Members` has reported {error!r}")

    def _connect(self) -> None:
        self.db.commit()
        self.members.connect(self.db, self.org)

    def _accept(self, email: str, **flags: bool) -> dict:
        expires = datetime.fromisoformat(EXPIRES)
        return asdict(self.members.accept(self.db, self.org, email, expires=expires, **flags))

    def _run(self) -> dict:
        self.db.commit()
        self.members.catch_up(self.db, self.org)
        return asdict(self.members.status(self.db, self.org))


class _Logins:
    """Gives the store the signatures of Python's `LoginStore`."""

    def __init__(self, store: Store) -> None:
        self.store = store

    def __getattr__(self, name: str) -> Callable:
        return lambda _db, *arguments: getattr(self.store, name)(*arguments)

    def members(self, _db: object, org: str, ids: list[str] | None) -> list[LoginRow]:
        return [LoginRow(**row) for row in self.store.members(org)
                if ids is None or row["id"] in ids]

    def login(self, _db: object, org: str, id: str) -> LoginRow | None:
        row = self.store.login(org, id)
        return row and LoginRow(**row)


class MirrorEngine(Engine):
    def __init__(self, org: str, shop: Shop, job: Job) -> None:
        super().__init__(org, Store(shop.sql))
        self.job = job
        for table in Shop.TABLES:
            shop.sql(f"DELETE FROM {table}")

    def _call(self, name: str, **options: Any) -> Any:
        relayed = Store(lambda query: self.job.ask({"query": query})["arguments"])
        relayed.seats = self.store.seats

        def answer(callback: str, arguments: list) -> dict:
            if callback != "report":
                return {"result": getattr(relayed, callback)(*arguments)}
            assert name == "connect", f"the mirror has logged {arguments}"
            return {"result": None}

        return self.job.call(name, self.org, answer, roles=ROLES, **options)

    def _connect(self) -> None:
        self._call("connect")

    def _accept(self, email: str, **flags: bool) -> dict:
        return self._call("accept", invitation={"email": email, "expires": EXPIRES} | flags)

    def _run(self) -> dict:
        return self._call("catch_up")
