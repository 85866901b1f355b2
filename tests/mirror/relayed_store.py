"""The LoginStore that app/clients/logins.json describes, for the programs `logins.*` in `jobs`.

Such a program answers the calls of job.py, and `new` and `check`. Its store only relays: each
method announces its `callback` and `arguments`, and then reads objects with one of these fields:

    query    run this SQL in the method's transaction, and announce the callback `rows`
    error    raise an error
    result   return this value

The program also relays the functions that `check_logins` takes, and each error that the mirror
logs, as `report`.
"""
from collections.abc import Callable
from typing import Any

from job import Job
from shop import Shop

Row = dict[str, Any]
OLD_PASSWORD = "old"
#: MariaDB's collation ignores case, accents and look-alikes. No index is unique, so that only the
#: mirror prevents duplicates.
TABLES = """
    DROP TABLE logins;
    DROP TABLE memberships;
    CREATE TABLE logins (id integer, email text, name text, verified integer, staff integer,
                         password text, further text, hidden integer DEFAULT 0) {collation};
    CREATE TABLE memberships (org text, login_id integer, roles text) {collation};
"""


class StoreError(Exception):
    """The program's method is to raise an error."""


def literal(value: str | int | None) -> str:
    if value is None:
        return "NULL"
    return str(int(value)) if isinstance(value, int) else "'" + value.replace("'", "''") + "'"


def create_tables(shop: Shop) -> None:
    shop.follow_guide()
    collation = "COLLATE utf8mb4_unicode_ci" if shop.database == "mariadb" else ""
    shop.script(TABLES.format(collation=collation))


class Tables:
    """The store's methods. `run` executes one statement, and returns its rows."""

    def __init__(self, run: Callable[[str], list | None]) -> None:
        self.run = run

    def sql(self, statement: str, *values: str | int | None) -> list:
        return self.run(statement.format(*map(literal, values))) or []

    def rows(self, condition: str, *values: str | int) -> list[Row]:
        found: dict[str, Row] = {}
        for id, email, name, verified, staff, org, roles in self.sql(
                "SELECT id, email, name, verified, staff, org, roles FROM logins "
                f"LEFT JOIN memberships ON login_id = id WHERE {condition} ORDER BY id", *values):
            row = found.setdefault(str(id), {
                "id": str(id), "email": email, "name": name, "verified": bool(int(verified)),
                "staff": bool(int(staff)), "roles": {}})
            if org:
                row["roles"][org] = roles.split()
        return list(found.values())

    def insert(self, email: str | None, name: str, verified: bool, password: str | None = None,
               staff: bool = False, further: str | None = None) -> str:
        id = int(self.sql("SELECT count(*) FROM logins")[0][0]) + 1
        self.sql("INSERT INTO logins VALUES ({}, {}, {}, {}, {}, {}, {}, 0)",
                 id, email, name, verified, staff, password, further)
        return str(id)

    def members(self, org: str) -> list[Row]:
        return self.rows("org = {}", org)

    def login(self, org: str, id: str) -> Row | None:
        return next(iter(self.rows("id = {} AND hidden = 0", int(id))), None)

    def holders(self, org: str, email: str) -> list[str]:
        found = self.sql("SELECT id FROM logins WHERE {} IN (lower(email), further) ORDER BY id",
                         email)
        return [str(id) for id, in found]

    def add_login(self, org: str, email: str, name: str) -> str:
        return self.insert(email, name, verified=True)

    def set_email(self, org: str, id: str, email: str | None) -> None:
        self.sql("UPDATE logins SET email = {}, verified = 1 WHERE id = {}", email, int(id))

    def end_credentials(self, org: str, id: str) -> None:
        self.sql("UPDATE logins SET password = NULL, further = NULL WHERE id = {}", int(id))

    def add_member(self, org: str, id: str, roles: list[str] | None) -> None:
        self.sql("INSERT INTO memberships VALUES ({}, {}, {})", org, int(id), " ".join(roles or []))

    def set_roles(self, org: str, id: str, old: list[str] | None, new: list[str]) -> None:
        self.sql("UPDATE memberships SET roles = {} WHERE org = {} AND login_id = {} "
                 "AND roles = {}", " ".join(new), org, int(id), " ".join(old or []))

    def remove_member(self, org: str, id: str) -> None:
        self.sql("DELETE FROM memberships WHERE org = {} AND login_id = {}", org, int(id))

    def has_seat(self, org: str) -> bool:
        return True

    def set_name(self, org: str, id: str, name: str) -> None:
        self.sql("UPDATE logins SET name = {} WHERE id = {}", name, int(id))

    def synced(self, org: str, id: str, email: str | None) -> None:
        pass

    def sign_up(self, email: str) -> str:
        return self.insert(email, "Old", verified=False, password=OLD_PASSWORD)

    def signs_in(self, id: str) -> bool:
        return bool(self.sql("SELECT id FROM logins WHERE id = {} AND password = {}",
                             int(id), OLD_PASSWORD))


#: Gets the tables in the program's transaction, a method's name and its arguments.
Serve = Callable[[Tables, str, list], Any]


def plainly(tables: Tables, method: str, arguments: list) -> Any:
    return getattr(tables, method)(*arguments)


def call(job: Job, name: str, serve: Serve = plainly, **options: Any) -> Any:
    """Calls the program for the customer `maple`, and lets `serve` answer its store's methods."""
    tables = Tables(lambda query: job.ask({"query": query})["arguments"])

    def answer(callback: str, arguments: list) -> dict:
        try:
            return {"result": serve(tables, callback, arguments)}
        except StoreError as error:
            return {"error": str(error)}

    return job.call(name, "maple", answer, **{"roles": ["admin", "member"]} | options)
