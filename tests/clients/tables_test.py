"""`migrate`, the schema of 0.7.0, and what the tables must be able to store."""
import random
import string

import pytest

from postgres import query
from rig import Application, Customer, claims, is_blocked, sessions
from scim import request, same

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.usefixtures("customer")]

DROP = "DROP TABLE rollcall_accounts, rollcall_customers"
INDEXED = ("user_id", "entered_key", "user_key", "subject", "address")


def _create_released_schema():
    query(DROP)
    query("CREATE TABLE rollcall_customers (name TEXT PRIMARY KEY, data TEXT NOT NULL)")
    query(f"""CREATE TABLE rollcall_accounts (customer TEXT, id TEXT,
              {' TEXT, '.join(INDEXED)} TEXT, data TEXT NOT NULL, PRIMARY KEY (customer, id))""")
    for column in INDEXED:
        query(f"CREATE INDEX rollcall_by_{column} ON rollcall_accounts (customer, {column})")


def _indexes():
    return query("""SELECT indexdef FROM pg_indexes
                    WHERE tablename = 'rollcall_accounts' AND indexname !~ 'pkey' ORDER BY 1""")


def _join_and_leave(app, customer, person, **attributes):
    """The person signs in with the key, is deactivated, and is erased."""
    user = customer.assign(person, **attributes)
    app.call("receive", *customer.webhook())
    key = attributes.get("externalId", claims(person)["sub"])
    first = app.call("admit", customer.name, claims(person) | {"sub": key})
    app.call("admit", customer.name, claims(person) | {"sub": key})
    same(sessions(), [first["id"]] * 2)
    customer.deactivate(user)
    app.call("receive", *customer.webhook())
    same(sessions(), [])
    customer.erase(user)
    app.call("receive", *customer.webhook())
    same(query("SELECT id FROM rollcall_accounts WHERE data ~ %s", f"{person}@"), [])


def _incompressible(length):
    return "".join(random.Random(1).choices(string.ascii_letters, k=length))


def test_migrate_locks_nothing_on_a_current_schema(app, customer):
    with app.transaction() as own:
        own.call("migrate")
        same(query("""SELECT mode FROM pg_locks
                      WHERE locktype = 'advisory' OR relation::regclass::text ~ '^rollcall'"""), [])
    with app.locking(customer):
        migration = app.start("migrate")
        assert not is_blocked(migration)
        migration.result()


def test_migrations_may_run_at_once(app):
    current = _indexes()
    for prepare in lambda: query(DROP), _create_released_schema:
        prepare()
        with app.transaction() as first:
            first.call("migrate", reindex=True)
            others = [app.start("migrate", reindex=True) for _ in range(3)]
            is_blocked(others[0])
        for other in others:
            other.result()
        same(_indexes(), current)


def test_migrate_adds_only_what_is_missing(app):
    current = _indexes()
    files = "SELECT relfilenode FROM pg_class WHERE relname ~ '^rollcall'"
    query("DROP INDEX " + current[0].split()[2])
    kept = set(query(files))
    app.call("migrate", reindex=True)
    same(_indexes(), current)
    assert kept < set(query(files))


def test_migrate_replaces_the_released_indexes(app):
    _create_released_schema()
    customer = Customer(app)
    customer.assign("ann")
    app.call("add", customer.name, "odd", name="a\0b")  # PostgreSQL's jsonb refuses this record.
    ann = app.call("admit", customer.name, claims("ann"))
    app.call("migrate", reindex=True)
    same([" WHERE " in index for index in _indexes() if "USING btree" in index], [True] * 5)
    same(sum("USING gin" in index for index in _indexes()), 1)
    same(app.call("admit", customer.name, claims("ann"))["id"], ann["id"])


def test_migrate_leaves_the_indexes_of_a_busy_table(app, customer):
    current = _indexes()
    _create_released_schema()
    released = _indexes()
    hasty = Application(timeout=0.4)
    for mode in "ROW EXCLUSIVE", "ACCESS SHARE":  # A writer holds the first, and pg_dump the other.
        with app.transaction() as busy:
            busy.call("sql", f"LOCK rollcall_accounts IN {mode} MODE")
            hasty.call("migrate", reindex=True)
            assert set(released) <= set(_indexes())
    app.call("migrate", reindex=True)
    same(_indexes(), current)


def test_migrate_rebuilds_no_index_unasked_in_the_applications_transaction(app):
    _create_released_schema()
    with app.transaction() as own:
        own.call("migrate")
        same(query("SELECT mode FROM pg_locks WHERE relation::regclass::text ~ '^rollcall'"), [])


def test_the_released_schema_works_without_migrate(app):
    _create_released_schema()
    _join_and_leave(app, Customer(app), "ann")


def test_nul_blocks_no_webhook(app, customer):
    for name in "externalId", "userName", "displayName", "title", "emails":
        email = claims(name)["email"]
        app.call("add", customer.name, name, email=email)
        user = {"userName": email, "externalId": f"key-{name}", "emails": [{"value": email}]}
        user[name] = [{"value": "a\0b@x.example"}] if name == "emails" else f"a\0{name}"
        answer = request("POST", f"{customer.root}/scim/v2/Users", user, customer.bearer)
        assert answer.status in (201, 400), answer  # The node itself refuses some.
        app.call("receive", *customer.webhook())
    _join_and_leave(app, customer, "ann")


def test_keys_that_differ_in_a_nul_are_different_people(app, customer):
    keys = ["ab", "a\0b", "a\ufffdb", "a\\u0000b"]
    users = []
    for number, key in enumerate(keys):
        app.call("add", customer.name, f"p{number}", email=claims(f"p{number}")["email"])
        users.append(customer.assign(f"p{number}", externalId=key))
    app.call("receive", *customer.webhook())
    same(query("SELECT user_id FROM rollcall_accounts ORDER BY id"), users)


def test_the_longest_key_of_a_sign_in_works(app, customer):
    _join_and_leave(app, customer, "ann", externalId=_incompressible(4096))


def test_a_key_that_fills_the_document_blocks_no_webhook(app, customer):
    app.call("add", customer.name, "ann", email=claims("ann")["email"])
    app.call("check", customer.name, "ann")
    customer.deactivate(customer.assign("ann", externalId=_incompressible(32000)))
    app.call("receive", *customer.webhook())
    same(sessions(), [])


def test_unknown_fields_are_kept(app, customer):
    tables = ("rollcall_accounts", "rollcall_customers")
    user = customer.assign("ann")
    app.call("admit", customer.name, claims("ann"))
    for table in tables:
        query(f"UPDATE {table} SET data = data::jsonb || %s", '{"later": {"a": [1]}}')
    customer.deactivate(user)
    app.call("receive", *customer.webhook())
    same(sessions(), [])
    for table in tables:
        same(query(f"SELECT data::json -> 'later' FROM {table}"), [{"a": [1]}])
