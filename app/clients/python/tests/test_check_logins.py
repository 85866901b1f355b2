"""`check_logins` passes the right stores of ../../stores.json, and names the others' faults."""

import sqlite3
from dataclasses import replace
from functools import partial
from types import SimpleNamespace

import pytest
from sql_stores import FILE, PARAMETERS, Application, cases, require_message
from test_logins import Player

from rollcall_client import LoginRow, Members
from rollcall_client.testing import check_logins

PLAIN = {"application": "plain"}


def name_of(case):
    return case["name"]


def open_application(case, db):
    """Returns the application, and its store."""
    application = Application(case, lambda statement: db.execute(statement).fetchall())

    def call(method, db, *arguments):
        return application.call(method, *arguments)

    def members(db, org, ids):
        rows = application.call("members", org)
        return [LoginRow(**row) for row in rows if ids is None or row["id"] in ids]

    store = SimpleNamespace(**{method: partial(call, method) for method in PARAMETERS})
    store.members = members
    store.login = lambda db, org, id: (row := call("login", db, org, id)) and LoginRow(**row)
    return application, store


def check(case, **wrappers):
    """Each wrapper replaces a method, and first gets the right one."""
    db = sqlite3.connect(":memory:")
    application, store = open_application(case, db)
    for method, wrapper in wrappers.items():
        setattr(store, method, partial(wrapper, getattr(store, method)))
    arguments = dict(application.check)
    if arguments.pop("has_access", False):
        arguments["has_access"] = partial(application.call, "has_access")
    check_logins(
        Members(None, None, logins=store, **application.options),
        db,
        customers=("maple", "oak"),
        sign_up=partial(application.call, "sign_up"),
        signs_in=partial(application.call, "signs_in"),
        **arguments,
    )


@pytest.mark.parametrize("case", cases("right", "members"), ids=name_of)
def test_a_right_store_passes(case):
    check(case)


def test_a_store_with_one_role_for_each_member_passes():
    check(PLAIN, add_member=lambda right, db, org, id, roles: right(db, org, id, [roles[0]]))


@pytest.mark.parametrize("case", cases("wrong", "members"), ids=name_of)
def test_a_wrong_method_is_named(case):
    with pytest.raises(AssertionError) as caught:
        check(case)
    require_message(case, str(caught.value))


def without_commit(right, db, org, id):
    right(db, org, id)
    db.rollback()


@pytest.mark.parametrize(
    "name, wrapper",
    [
        ("login", lambda right, db, org, id: replace(right(db, org, id), roles={org: "member"})),
        ("login", lambda right, db, org, id: vars(right(db, org, id))),
        ("members", lambda right, db, org, ids: right(db, org, ids and [])),
        ("holders", lambda right, db, org, email: [(id,) for id in right(db, org, email)]),
        ("add_login", lambda right, db, org, email, name: None),
        ("remove_member", without_commit),
    ],
)
def test_a_mistake_that_sql_cannot_express_is_named(name, wrapper):
    with pytest.raises(AssertionError, match=f"^`{name}`"):
        check(PLAIN, **{name: wrapper})


@pytest.mark.parametrize("life", FILE["lives"], ids=name_of)
def test_a_customers_life_passes(life):
    player = Player({})
    player.db = sqlite3.connect(":memory:")
    application, player.options["logins"] = open_application(life, player.db)
    for step in "sql", "sign_up", "expect", "signed_in":
        setattr(player, step, getattr(application, f"do_{step}"))
    player.play(life["steps"])
    assert not player.errors
