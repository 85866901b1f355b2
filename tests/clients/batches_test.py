"""A batch needs few statements, and ends in the same rows as its repetition account by account."""
import os
import random

import pytest

import rig
from postgres import pgbouncer, query
from rig import OKTA, PROVISIONING, Application, calls, claims, failing
from scim import refs, same

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients"),
    pytest.mark.application(records=True, **PROVISIONING),
]

PEOPLE = 40
STORY_STEPS = 120
SEED = int(os.environ.get("SEED", 1))

#: Ids have no gaps after a rollback. A callback fails if it draws the number 1 from `attempts`.
REPEATABLE = """
    CREATE FUNCTION next_id() RETURNS int LANGUAGE sql AS 'SELECT count(*)::int + 1 FROM accounts';
    ALTER TABLE accounts ALTER id SET DEFAULT next_id();
    CREATE SEQUENCE attempts START 2;
    ALTER TABLE calls ADD attempt int DEFAULT nextval('attempts') CHECK (attempt > 1)"""
ROWS = """
    SELECT (to_jsonb(one) || jsonb_build_object('data', data::jsonb))::text
    FROM rollcall_accounts one
    UNION ALL SELECT concat(kind, id, data::jsonb) FROM rollcall_items
    UNION ALL SELECT one::text FROM rollcall_memberships one
    UNION ALL SELECT data::jsonb::text FROM rollcall_customers
    UNION ALL SELECT concat(rank() OVER (ORDER BY number), callback, subject) FROM calls
    ORDER BY 1"""


def _own_statements(app, call, *arguments):
    """Counts the library's statements in a call, including BEGIN and COMMIT."""
    query("SELECT statistics.pg_stat_statements_reset()")
    app.call(call, *arguments)
    [count] = query("""SELECT sum(calls)::int FROM statistics.pg_stat_statements
                       WHERE userid = 'application'::regrole
                       AND query !~ '^(INSERT INTO|DELETE FROM) (?!rollcall_)'""")
    print(f"{call}: {count} statements", flush=True)
    return count


def _assign(customer, count=PEOPLE):
    return [customer.assign(f"p{number}") for number in range(count)]


def _rolled_back():
    """Returns the number of callbacks that were rolled back."""
    return query("SELECT max(number) - count(*) FROM calls")[0]


def test_a_first_sync_adds_less_than_one_statement_a_person(app, customer):
    """The callbacks here take six more: two in `create`, and two in each of two `changed`."""
    customer.go_live()
    app.receive(customer)
    users = _assign(customer, 50)
    count = _own_statements(app, "receive", *customer.webhook())
    group = customer.group(*users)
    count += _own_statements(app, "receive", *customer.webhook())
    assert count < len(users), count
    same(calls("changed", "groups"), [[]] * len(users) + [[group]] * len(users))


def test_going_live_and_catching_up_are_batched(app, customer):
    users = _assign(customer, 2 * PEOPLE)
    app.receive(customer)
    customer.go_live()
    assert _own_statements(app, "receive", *customer.webhook()) < PEOPLE
    same(len(calls("create", "id")), len(users))
    group = customer.group(*users)
    with failing("changed"):
        app.receive(customer)
    same(sorted(one["user_id"] for one in app.call("failures")), sorted(users))
    assert _own_statements(app, "catch_up", customer.name) < len(users)
    same(calls("changed", "groups").count([group]), len(users))


def test_a_lone_deactivation_takes_few_statements(app, customer):
    """Python runs in the application's transaction, so it needs a savepoint and a check."""
    customer.go_live()
    [user] = _assign(customer, 1)
    customer.group(user)
    app.receive(customer)
    customer.deactivate(user)
    limit = 12 if rig.language == "python" else 9
    assert _own_statements(app, "receive", *customer.webhook()) <= limit
    same(calls("changed", "open"), [True, False])


def test_a_failed_batch_spares_the_applications_transaction(app, customer):
    query("ALTER TABLE accounts ADD UNIQUE (customer) DEFERRABLE INITIALLY DEFERRED")
    customer.go_live()
    users = _assign(customer, 3)
    with app.transaction() as own:
        own.call("exempt", customer.name, "guest")
        own.receive(customer)
    same([one["user_id"] for one in app.call("failures")], users[1:])
    same([one["user_id"] for one in app.call("accounts", customer.name)], [users[0], None])


def test_an_id_in_use_is_noticed_though_the_batch_has_not_read_it(app, customer):
    app.call("exempt", customer.name, "7")
    query("ALTER TABLE accounts ALTER id SET DEFAULT 7")
    customer.go_live()
    app.receive(customer)
    users = _assign(customer, 1)
    app.receive(customer)
    same([one["user_id"] for one in app.call("failures")], users)
    same(app.call("get", customer.name, "7")["guest"], True)


def test_a_callback_reads_the_latest_accounts_and_stays_in_its_batch(customer):
    app = Application(records=True, nests="reads", **PROVISIONING)
    customer.go_live()
    users = _assign(customer, 3)
    app.receive(customer)
    customer.deactivate(users[0])
    app.receive(customer)
    same(calls("changed", "open"), [True, True, True, False])
    same(_rolled_back(), 0)


def test_a_callback_may_write_through_the_library(customer):
    app = Application(records=True, nests="writes", **PROVISIONING)
    customer.go_live()
    _assign(customer, 3)
    app.receive(customer)
    same(calls("changed", "open"), [True] * 3)
    same(app.call("accounts", customer.name), [])
    same(app.call("failures"), [])


def _tell_story(customer, dice):
    """Few names are in use, so keys and emails often return within one batch."""
    customer.go_live()
    groups = [customer.group(name=f"team{number}") for number in range(2)]
    users = {}
    for step in range(STORY_STEPS):
        name = f"p{dice.randrange(8)}"
        user = users.get(name)
        if step % 15 == 14:
            yield customer.webhook()
        if not user:
            users[name] = customer.assign(name, externalId=f"{name}-{dice.randrange(2)}")
            continue
        dice.choice([
            lambda: customer.deactivate(user),
            lambda: customer.reactivate(user),
            lambda: customer.delete(users.pop(name)),
            lambda: customer.erase(users.pop(name)),
            lambda: customer.patch(user, ("replace", "emails", [{"value": f"{step}@x.example"}])),
            lambda: customer.patch(user, ("replace", "title", f"title {step}")),
            lambda: customer.patch(dice.choice(groups), ("add", "members", refs(user))),
            lambda: customer.patch(dice.choice(groups), ("replace", "members", refs(user))),
        ])()
    yield customer.webhook()


def test_both_ways_end_in_the_same_rows_and_calls(app, customer):
    def replay(next_attempt):
        query("""TRUNCATE rollcall_customers, rollcall_accounts, rollcall_items,
                 rollcall_memberships, accounts, calls RESTART IDENTITY""")
        app.call("adopt", customer.name, **OKTA)
        for name in "p0", "p1", "p2":
            app.call("add", customer.name, name, email=claims(name)["email"])
        app.call("exempt", customer.name, "p0")
        for webhook in webhooks:
            query("SELECT setval('attempts', %s, false)", next_attempt)
            app.call("receive", *webhook)
            yield query(ROWS)

    query(REPEATABLE)
    webhooks = list(_tell_story(customer, random.Random(SEED)))
    together = list(replay(next_attempt=2))
    same(_rolled_back(), 0)
    same(list(replay(next_attempt=1)), together)
    assert _rolled_back() > len(webhooks) / 2
    same(app.call("failures"), [])


def test_valid_works_behind_pgbouncer(app, customer):
    """Both processes share one session, where a prepared statement exists already or is gone."""
    customer.assign("ann")
    ticket = app.call("admit", customer.name, claims("ann"))["ticket"]
    with pgbouncer():
        first = Application(**PROVISIONING)
        second = Application(**PROVISIONING)
        same(first.call("valid", ticket)["id"], "1")
        prepared = query("SELECT count(*) FROM pg_prepared_statements")
        same(prepared, [1 if rig.language == "typescript" else 0])  # Psycopg 2 cannot prepare.
        with second.transaction() as own:
            same(own.call("valid", ticket)["id"], "1")
        same(second.call("valid", ticket)["id"], "1")
        query("DEALLOCATE ALL")
        checks = [one.start("valid", ticket) for one in [first, second] * 10]
        same([check.result()["id"] for check in checks], ["1"] * 20)
        first.call("remove", customer.name, "1")
        same(second.call("valid", ticket), None)
