"""A small application on the Python library. app.js is the same one in JavaScript."""
import json
import sqlite3
from pathlib import Path
from typing import Any

from rollcall_client import Account, Group, Refused, Rollcall, Unavailable, from_broker, from_saml

Db = sqlite3.Connection


class Broken(Exception):
    """The error of a callback that the story has broken."""


class Application:
    from_broker = staticmethod(from_broker)
    from_saml = staticmethod(from_saml)

    def __call__(self, command: str, *parameters: Any) -> dict:
        """Returns the `value` of a command, or the expected `error`."""
        try:
            answer = {"value": getattr(self, command)(*parameters)}
        except Refused as refusal:
            answer = {"error": refusal.reason, "detail": refusal.detail}
        except (Broken, Unavailable) as error:
            self.db.rollback()
            answer = {"error": type(error).__name__}
        self.db.commit()
        return answer

    def start(self, settings: dict, options: list[str]) -> None:
        self.db = sqlite3.connect(":memory:", check_same_thread=False)
        self.db.row_factory = sqlite3.Row
        self.db.executescript(Path(__file__).with_name("schema.sql").read_text())
        self.faults: list[str] = []
        optional = {"tickets": True, "provision": True, "group": self._group,
                    "end_sessions": self._end_sessions}
        self.rollcall = Rollcall(**settings, timeout=90, create=self._create, changed=self._changed,
                                 failed=self._failed, **{name: optional[name] for name in options})
        self.rollcall.migrate(self.db)

    def set_faults(self, faults: list[str]) -> None:
        self.faults = faults

    def query(self, sql: str, *values: Any) -> list[dict]:
        return [dict(row) for row in self.db.execute(sql, values)]

    def receive(self, body: str, headers: dict) -> None:
        self.rollcall.receive(self.db, body.encode(), headers)

    def connect(self, customer: str, options: dict) -> None:
        self.rollcall.connect(self.db, customer, **options)

    def catch_up(self, customer: str) -> None:
        self.rollcall.catch_up(self.db, customer)

    def add(self, customer: str, account_id: str, details: dict) -> None:
        self.rollcall.add(self.db, customer, account_id, **details)

    def invite(self, customer: str, details: dict) -> str:
        account_id = self._insert(customer, details["name"], details["email"])
        try:
            self.rollcall.add(self.db, customer, account_id, **details)
        except Refused:
            self.db.rollback()
            raise
        return account_id

    def remove(self, customer: str, account_id: str) -> None:
        self.rollcall.remove(self.db, customer, account_id)
        self.query("DELETE FROM accounts WHERE customer = ? AND id = ?", customer, account_id)

    def erase(self, customer: str, account_id: str) -> None:
        self.rollcall.erase(self.db, customer, account_id)

    def sign_in(self, customer: str, call: str, who: Any, secret: str, local: bool) -> dict:
        account = getattr(self.rollcall, call)(self.db, customer, who, local=local)
        self.query("INSERT INTO sessions VALUES (?, ?, ?)", secret, customer, account.id)
        return {"id": account.id, "ticket": account.ticket}

    def valid(self, tickets: list[str]) -> list[dict | None]:
        accounts = [self.rollcall.valid(self.db, ticket) for ticket in tickets]
        return [one and {"customer": one.customer, "id": one.id} for one in accounts]

    def _insert(self, customer: str, name: str | None, email: str | None) -> str:
        free = self.query("SELECT id FROM next_ids WHERE customer = ?", customer)
        account_id = str(free[0]["id"] if free else 1)
        self.query("INSERT INTO accounts (customer, id, owner, name, email) VALUES (?, ?, ?, ?, ?)",
                   customer, account_id, name, name, email)
        return account_id

    def _create(self, db: Db, account: Account) -> str | None:
        if "no_seats" in self.faults:
            return None
        account_id = self._insert(account.customer, account.name, account.email)
        self._may_throw("create")
        return account_id

    def _changed(self, db: Db, account: Account) -> None:
        db.execute("UPDATE accounts SET name = ?, email = ?, open = ?, user_id = ?, teams = ?, "
                   "profile = ? WHERE customer = ? AND id = ?",
                   [account.name, account.email, account.open, account.user_id,
                    json.dumps(account.groups), json.dumps(account.profile),
                    account.customer, account.id])
        self._may_throw("changed")

    def _group(self, db: Db, group: Group) -> None:
        db.execute("REPLACE INTO teams VALUES (?, ?, ?, ?)",
                   [group.customer, group.id, group.name, group.open])
        self._may_throw("group")

    def _end_sessions(self, db: Db, account: Account) -> None:
        self._may_throw("end_sessions")
        db.execute("DELETE FROM sessions WHERE customer = ? AND id = ?",
                   [account.customer, account.id])

    def _failed(self, error: Exception, subject: Account | Group) -> None:
        if not isinstance(error, Broken):
            raise error

    def _may_throw(self, callback: str) -> None:
        if callback in self.faults:
            raise Broken
