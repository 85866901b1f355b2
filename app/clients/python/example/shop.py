"""A `LoginStore` for a shop on SQLite. Adapt its nine methods to your own tables."""

from sqlite3 import Connection

from rollcall_client import LoginRow, LoginStore

SCHEMA = """
    CREATE TABLE logins (id integer PRIMARY KEY AUTOINCREMENT, email text COLLATE NOCASE UNIQUE,
        name text, verified boolean NOT NULL DEFAULT false, staff boolean NOT NULL DEFAULT false,
        password text);
    CREATE TABLE sessions (id text PRIMARY KEY, login integer REFERENCES logins);
    CREATE TABLE memberships (org text, login integer REFERENCES logins, role text NOT NULL,
        PRIMARY KEY (org, login));
    CREATE INDEX memberships_by_login ON memberships (login);
"""


class Shop(LoginStore):
    def members(self, db: Connection, org: str, ids: list[str] | None) -> list[LoginRow]:
        query = """SELECT id, email, name, verified, staff, role
            FROM memberships JOIN logins ON id = login WHERE org = ?"""
        return [
            LoginRow(id, email, name, bool(verified), bool(staff), {org: [role]})
            for id, email, name, verified, staff, role in db.execute(query, [org])
        ]

    def login(self, db: Connection, org: str, id: str) -> LoginRow | None:
        query = "SELECT email, name, verified, staff FROM logins WHERE id = ?"
        found = db.execute(query, [id]).fetchone()
        if not found:
            return None
        email, name, verified, staff = found
        if email and email.endswith("@former.invalid"):  # Staff have retired this email.
            return None
        held = db.execute("SELECT org, role FROM memberships WHERE login = ?", [id])
        roles = {customer: [role] for customer, role in held}
        return LoginRow(id, email, name, bool(verified), bool(staff), roles)

    def holders(self, db: Connection, org: str, email: str) -> list[int]:
        return [id for id, in db.execute("SELECT id FROM logins WHERE email = ?", [email])]

    def add_login(self, db: Connection, org: str, email: str, name: str) -> int | None:
        statement = "INSERT INTO logins (email, name, verified) VALUES (?, ?, true)"
        return db.execute(statement, [email, name]).lastrowid

    def set_email(self, db: Connection, org: str, id: str, email: str) -> None:
        db.execute("UPDATE logins SET email = ?, verified = true WHERE id = ?", [email, id])

    def end_credentials(self, db: Connection, org: str, id: str) -> None:
        db.execute("UPDATE logins SET password = NULL WHERE id = ?", [id])
        db.execute("DELETE FROM sessions WHERE login = ?", [id])

    def add_member(self, db: Connection, org: str, id: str, roles: list[str]) -> None:
        db.execute("INSERT INTO memberships VALUES (?, ?, ?)", [org, id, roles[0]])

    def set_roles(self, db: Connection, org: str, id: str, old: list[str], new: list[str]) -> None:
        statement = "UPDATE memberships SET role = ? WHERE org = ? AND login = ? AND role = ?"
        db.execute(statement, [new[0], org, id, old[0]])

    def remove_member(self, db: Connection, org: str, id: str) -> None:
        db.execute("DELETE FROM memberships WHERE org = ? AND login = ?", [org, id])
