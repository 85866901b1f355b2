"""Tests the example's store, as an application tests its own."""

import sqlite3

from example.shop import SCHEMA, Shop

from rollcall_client import Members
from rollcall_client.testing import check_logins


def test_the_examples_store_does_its_duties():
    db = sqlite3.connect(":memory:")
    db.executescript(SCHEMA)

    def sign_up(email):
        id = db.execute("INSERT INTO logins (email, password) VALUES (?, 'old')", [email]).lastrowid
        db.execute("INSERT INTO sessions VALUES (?, ?)", [f"session-{id}", id])
        return id

    def signs_in(id):
        query = """SELECT 1 FROM logins WHERE id = :id AND password = 'old'
            UNION SELECT 1 FROM sessions WHERE login = :id"""
        return bool(db.execute(query, {"id": id}).fetchall())

    members = Members(None, None, logins=Shop(), roles=["admin", "member"])
    check_logins(members, db, customers=("maple", "oak"), sign_up=sign_up, signs_in=signs_in)


def test_the_examples_store_hides_a_retired_email():
    db = sqlite3.connect(":memory:")
    db.executescript(SCHEMA)
    db.execute("INSERT INTO logins (id, email) VALUES (1, '1@former.invalid'), (2, NULL)")
    assert Shop().login(db, "maple", "1") is None
    assert Shop().login(db, "maple", "2")
