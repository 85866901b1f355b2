"""`check_logins` names the method that a wrong store has changed."""
import json
from dataclasses import replace

import pytest
from login_store import Store, open_database

from rollcall_client import Members
from rollcall_client.testing import check_logins


def check(store):
    db = open_database()

    def sign_up(email):
        statement = "INSERT INTO logins (email, verified, password) VALUES (?, false, 'old')"
        return db.execute(statement, [email]).lastrowid

    def signs_in(id):
        return db.execute("SELECT password FROM logins WHERE id = ?", [id]).fetchone() == ("old",)

    members = Members(None, None, logins=store, roles=["admin", "member"])
    check_logins(members, db, customers=("maple", "oak"), sign_up=sign_up, signs_in=signs_in)


def runs(statement):
    """Returns a method that runs this statement instead of the right one."""

    def method(db, org, id, *arguments):
        last = arguments[-1] if arguments else None
        value = json.dumps(last) if isinstance(last, list) else last
        return db.execute(statement, {"org": org, "id": id, "value": value}).lastrowid

    return method


def reads(edit):
    """Returns a method `login` that edits the right row."""
    return lambda db, org, id: (row := Store().row(db, id)) and edit(row, org)


def lists(edit):
    return lambda db, org, ids: edit(Store().members(db, org, ids), org)


def only(row, keeps):
    return replace(row, roles={org: roles for org, roles in row.roles.items() if keeps(org, roles)})


def without_commit(db, org, id):
    Store().remove_member(db, org, id)
    db.rollback()


WRONG = [
    ("login", reads(lambda row, org: replace(row, verified=True))),
    ("login", reads(lambda row, org: only(row, lambda one, roles: one == org))),
    ("login", reads(lambda row, org: only(row, lambda one, roles: roles))),
    ("login", reads(lambda row, org: replace(row, roles={org: "member"}))),
    ("login", reads(lambda row, org: vars(row))),
    ("members", lists(lambda rows, org: [replace(row, verified=True) for row in rows])),
    ("members", lists(lambda rows, org: [replace(row, verified=False) for row in rows])),
    ("members", lists(lambda rows, org: [row for row in rows if row.roles[org]])),
    ("members", lambda db, org, ids: Store().members(db, "maple", ids)),
    ("members", lambda db, org, ids: Store().members(db, org, ids and [])),
    ("holders", lambda db, org, email: []),
    ("holders", lambda db, org, email: db.execute("SELECT id FROM logins").fetchall()),
    ("add_login", runs("INSERT INTO logins (email, verified) VALUES (:id, false)")),
    ("add_login", lambda db, org, email, name: None),
    ("set_email", runs("UPDATE logins SET email = :value WHERE id = :id")),
    ("set_email", runs("UPDATE logins SET verified = true WHERE id = :id")),
    ("set_email", runs("UPDATE logins SET further = email, email = :value, verified = true")),
    ("end_credentials", runs("SELECT 1")),
    ("end_credentials", runs("UPDATE logins SET password = NULL")),
    ("add_member", runs("""INSERT INTO memberships VALUES (:org, :id, '["member"]')""")),
    ("set_roles", runs("UPDATE memberships SET roles = :value WHERE org = :org AND login = :id")),
    ("set_roles", runs("SELECT nothing")),
    ("remove_member", runs("DELETE FROM memberships WHERE login = :id")),
    ("remove_member", runs("DELETE FROM memberships WHERE org = :org")),
    ("remove_member", without_commit),
]


def test_a_right_store_passes():
    check(Store())


def test_a_store_with_one_role_for_each_member_passes():
    store = Store()
    store.add_member = lambda db, org, id, roles: Store().add_member(db, org, id, [roles[0]])
    check(store)


@pytest.mark.parametrize("name, method", WRONG)
def test_a_wrong_method_is_named(name, method):
    store = Store()
    setattr(store, name, method)
    with pytest.raises(AssertionError, match=f"^`{name}`"):
        check(store)
