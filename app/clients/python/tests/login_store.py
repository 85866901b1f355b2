"""The application of ../../logins.json, on SQLite."""

import json
import sqlite3
import unicodedata

from rollcall_client import LoginRow

ANONYMOUS = "anonymous@other.example"
SCHEMA = """
    CREATE TABLE logins (id integer PRIMARY KEY, email text, name text, verified boolean,
                         staff boolean DEFAULT false, password text, further text);
    CREATE TABLE memberships (org text, login integer, roles text, PRIMARY KEY (org, login));
"""


def _without_accents(text):
    return text and unicodedata.normalize("NFKD", text).encode("ascii", "ignore").decode().lower()


def open_database(ignores_accents=False):
    db = sqlite3.connect(":memory:")
    db.executescript(SCHEMA)
    db.create_function(
        "compared", 1, _without_accents if ignores_accents else lambda text: text and text.lower()
    )
    return db


class Store:
    seats = 1000

    def members(self, db, org, ids):
        found = db.execute("SELECT login FROM memberships WHERE org = ?", [org]).fetchall()
        return [self.row(db, id) for id, in found if ids is None or str(id) in ids]

    def login(self, db, org, id):
        row = self.row(db, id)
        return row if row and row.email != ANONYMOUS else None

    def holders(self, db, org, email):
        query = "SELECT id FROM logins WHERE compared(?) IN (compared(email), compared(further))"
        return [id for id, in db.execute(query, [email])]

    def add_login(self, db, org, email, name):
        statement = "INSERT INTO logins (email, name, verified) VALUES (?, ?, true)"
        return db.execute(statement, [email, name]).lastrowid

    def set_email(self, db, org, id, email):
        db.execute("UPDATE logins SET email = ?, verified = true WHERE id = ?", [email, id])

    def end_credentials(self, db, org, id):
        db.execute("UPDATE logins SET password = NULL, further = NULL WHERE id = ?", [id])

    def add_member(self, db, org, id, roles):
        db.execute("INSERT INTO memberships VALUES (?, ?, ?)", [org, id, json.dumps(roles)])

    def set_roles(self, db, org, id, old, new):
        statement = "UPDATE memberships SET roles = ? WHERE org = ? AND login = ? AND roles = ?"
        db.execute(statement, [json.dumps(new), org, id, json.dumps(old)])

    def remove_member(self, db, org, id):
        db.execute("DELETE FROM memberships WHERE org = ? AND login = ?", [org, id])

    def has_seat(self, db, org):
        return len(self.members(db, org, None)) < self.seats

    def set_name(self, db, org, id, name):
        db.execute("UPDATE logins SET name = ? WHERE id = ?", [name, id])

    def synced(self, db, org, id, person):
        pass

    def row(self, db, id):
        query = "SELECT id, email, name, verified, staff FROM logins WHERE id = ?"
        found = db.execute(query, [id]).fetchone()
        held = db.execute("SELECT org, roles FROM memberships WHERE login = ?", [id])
        return found and LoginRow(*found, {org: json.loads(roles) for org, roles in held})
