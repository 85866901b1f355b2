"""Locks, isolation levels, lost connections and drivers."""
import json
import subprocess

import pytest

import rig
from postgres import query
from rig import (OKTA, Application, Connection, Customer, backends, claims, is_blocked, only_in,
                 relay, sessions, waiters)
from scim import request, same
from waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.usefixtures("customer")]

REPEATABLE_READ = "ALTER ROLE application SET default_transaction_isolation = 'repeatable read'"


def _sign_in(app, customer, person="ann"):
    customer.assign(person)
    return app.call("admit", customer.name, claims(person))


def _join_and_leave(app):
    app.call("migrate")
    customer = Customer(app)
    ann = _sign_in(app, customer)
    same(sessions(), [ann["id"]])
    customer.erase(ann["user_id"])
    app.call("receive", *customer.webhook())
    same(sessions(), [])


def test_the_wait_for_a_lock_is_bounded(app, customer):
    ann = _sign_in(app, customer)
    customer.deactivate(_sign_in(app, customer, "bob")["user_id"])
    webhook = customer.webhook()
    hasty = Application(lock_timeout=0.2)
    with app.locking(customer):
        calls = [hasty.start("admit", customer.name, claims("ann")) for _ in range(4)]
        calls.append(hasty.start("check", customer.name, ann["id"]))
        calls.append(hasty.start("receive", *webhook))
        same([call.error().kind for call in calls], ["Unavailable"] * 6)
        same(waiters(), [])
    hasty.call("receive", *webhook)
    same(sessions(), [ann["id"]])


def test_the_bound_follows_the_request_timeout_also_for_a_new_customer(app, customer):
    hasty = Application(timeout=0.4)
    for locked in customer, Customer():
        with app.locking(locked):
            same(hasty.fails("add", locked.name, "kim").kind, "Unavailable")


def test_the_applications_transaction_keeps_its_work_and_its_settings(app, customer):
    with Application(timeout=0.4).transaction() as own:
        own.call("sql", "SET LOCAL lock_timeout = '1h'")
        own.call("sql", "INSERT INTO sessions VALUES ('', 'earlier')")
        with app.locking(customer):
            same(own.fails("add", customer.name, "kim").kind, "Unavailable")
        same(own.call("sql", "SHOW lock_timeout"), ["1h"])
        own.call("add", customer.name, "kim")
        same(own.call("sql", "SHOW lock_timeout"), ["1h"])
        own.call("sql", "COMMIT")
        same(own.call("sql", "SHOW lock_timeout"), ["0"])
    same(sessions(), ["earlier"])


def test_a_wait_that_succeeds_changes_no_setting(app, customer):
    with app.transaction() as own:
        own.call("sql", "SET LOCAL lock_timeout = '1h'")
        with app.locking(customer):
            adding = own.start("add", customer.name, "kim")
            assert is_blocked(adding)
        adding.result()
        same(own.call("sql", "SHOW lock_timeout"), ["1h"])


@only_in("python")
def test_in_python_a_timeout_is_unavailable_with_django_too(app, customer):
    hasty = Application("django", timeout=0.4)
    with app.locking(customer):
        same(hasty.fails("add", customer.name, "kim").kind, "Unavailable")


@only_in("typescript")
def test_in_typescript_one_customer_cannot_empty_the_pool(app, customer):
    other = Customer(app)
    ann = _sign_in(app, customer)
    webhook = customer.webhook()
    calls = []
    with app.locking(customer):
        for _ in range(10):
            calls.append(app.start("admit", customer.name, claims("ann")))
            calls.append(app.start("add", customer.name, "kim"))
            calls.append(app.start("receive", *webhook))
        wait_until(waiters)
        _sign_in(app, other)
        assert len(waiters()) <= 2
    for call in calls:
        call.result()
    same(sessions().count(ann["id"]), 11)


def test_a_check_without_a_session_neither_locks_nor_writes(app, customer):
    ann = _sign_in(app, customer)
    customer.assign("bob")  # The next answer has a newer sequence.
    with app.locking(customer):
        check = app.start("check", customer.name, ann["id"], lock=False)
        assert not is_blocked(check)
        same(check.result()["id"], ann["id"])
    with app.counting() as cost:
        app.call("check", customer.name, ann["id"], lock=False)
    same(cost["writes"], 0)
    customer.deactivate(ann["user_id"])
    same(app.fails("check", customer.name, ann["id"], lock=False).kind, "Refused")


def test_other_peoples_events_fail_no_sign_in(app, customer):
    def overtake(_):
        customer.assign(f"other{next(rig.numbers)}")
        deliveries.append(app.start("receive", *customer.webhook()))
        blocked.append(is_blocked(deliveries[-1]))

    ann = _sign_in(app, customer)
    slow = Application(url=relay(overtake))
    for name, argument in ("admit", claims("ann")), ("check", ann["id"]):
        deliveries = []
        blocked = []
        slow.call(name, customer.name, argument)
        same(blocked, [False, True])
        deliveries[-1].result()


def test_sign_ins_go_on_while_their_customer_connects(app):
    def sign_in(path):
        if path.endswith("/users"):
            checks.append(app.start("check", customer.name, "ann"))
            blocked.append(is_blocked(checks[-1]))

    for driver in ["default", "django"] if rig.language == "python" else ["default"]:
        customer = Customer()
        checks = []
        blocked = []
        for person in "ann", "bob", "cyd":
            app.call("add", customer.name, person, email=claims(person)["email"])
        same(Application(driver, url=relay(sign_in)).call("connect", customer.name, **OKTA), {})
        same(blocked, [False] * 3)
        same([check.result()["id"] for check in checks], ["ann"] * 3)


@only_in("typescript")
def test_in_typescript_transactions_are_read_committed(app, customer):
    customer.assign("ann")
    query(REPEATABLE_READ)
    strict = Application()
    with app.transaction() as own:
        own.call("receive", *customer.webhook())
        sign_in = strict.start("admit", customer.name, claims("ann"))
        assert is_blocked(sign_in)
    account = sign_in.result()
    same(sessions(), [account["id"]])


def test_an_old_snapshot_hides_no_session_from_a_deactivation(app, customer):
    ann = _sign_in(app, customer)
    app.call("receive", *customer.webhook())
    query(REPEATABLE_READ)
    with app.transaction() as old:
        old.call("sql", "SELECT 1")
        app.call("admit", customer.name, claims("ann"))  # It changes only the sessions.
        customer.deactivate(ann["user_id"])
        webhook = customer.webhook()
        same(old.fails("receive", *webhook).code, "40001")
    app.call("receive", *webhook)
    same(sessions(), [])


@only_in("python")
def test_in_python_an_old_snapshot_admits_no_leaver_and_the_error_has_advice(app, customer):
    def leave(_):
        customer.deactivate(ann["user_id"])
        app.call("receive", *customer.webhook())

    query(REPEATABLE_READ)
    for driver in "default", "django":
        ann = _sign_in(app, customer, driver)
        error = Application(driver, url=relay(leave)).fails("check", customer.name, ann["id"])
        same(sessions(), [])
        same(error.code, "40001")
        assert "READ COMMITTED" in error.message, error


@only_in("typescript")
def test_in_typescript_a_restart_with_idle_connections_is_survived(app, customer):
    rig.server.restart()
    _sign_in(app, customer)


def test_a_restart_fails_only_the_calls_under_way(app, customer):
    customer.assign("ann")
    holder = Connection(app)
    holder.call("sql", "BEGIN")
    holder.call("sql", "LOCK sessions")
    sign_in = app.start("admit", customer.name, claims("ann"))
    assert is_blocked(sign_in)
    rig.server.restart()
    if sign_in.exception(rig.PATIENCE_S):  # It may commit if the holder's backend ends first.
        sign_in.error()
    else:
        _drop_dead_connection(app)
    _sign_in(app, customer, "bob")


def _drop_dead_connection(app):
    """The pool of rig_host.py notices a dead idle connection only when a call fails on it."""
    if rig.language == "python":
        app.call("close")


def test_a_killed_backend_fails_only_its_call(app, customer):
    customer.assign("ann")
    with app.locking(customer):
        for _ in range(11):  # A pool of ten must not leak them.
            sign_in = app.start("admit", customer.name, claims("ann"))
            assert is_blocked(sign_in)
            [pid] = waiters()
            query("SELECT pg_terminate_backend(%s)", pid)
            sign_in.error()
            wait_until(lambda: pid not in backends())
    same(sessions(), [])
    app.call("admit", customer.name, claims("ann"))


@only_in("typescript")
def test_in_typescript_timeouts_of_the_client_lose_no_write():
    subprocess.run(["node", rig.HERE / "stalls_pg.mjs", rig.host_command()[-1]], check=True)


def _provision(count, *statements):
    """Creates accounts in one transaction, after the statements. Returns the failures."""
    app = Application(**rig.PROVISIONING)
    app.call("migrate")
    customer = Customer(app)
    customer.go_live()
    for number in range(count):
        customer.assign(f"person{number}")
    with app.transaction() as own:
        for statement in statements:
            own.call("sql", statement)
        own.receive(customer)
    same(query("SELECT count(*) FROM accounts"), [count])
    return app.call("failures")


def test_constraints_keep_their_modes_between_callbacks():
    # Each `changed` catches the violation of one constraint, and breaks another for a moment.
    query("""
        CREATE TABLE early (n INT UNIQUE DEFERRABLE INITIALLY IMMEDIATE);
        CREATE TABLE late (n INT UNIQUE INITIALLY DEFERRED);
        CREATE FUNCTION rely() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            BEGIN INSERT INTO early VALUES (1), (1); EXCEPTION WHEN unique_violation THEN END;
            INSERT INTO late VALUES (1), (1);
            DELETE FROM late;
            RETURN NEW;
        END $$;
        CREATE TRIGGER rely AFTER INSERT ON changes FOR EACH ROW EXECUTE FUNCTION rely()""")
    same(_provision(30), [])
    query("""TRUNCATE accounts; ALTER TABLE early RENAME TO swap;
             ALTER TABLE late RENAME TO early; ALTER TABLE swap RENAME TO late""")
    chosen = "SET CONSTRAINTS late_n_key IMMEDIATE", "SET CONSTRAINTS early_n_key DEFERRED"
    same(_provision(3, *chosen), [])


def _count_checks(table):
    """Counts in the sequence `checks` how often the table's row with the id 1 is checked."""
    query(f"""
        CREATE SEQUENCE checks;
        CREATE FUNCTION tally() RETURNS trigger LANGUAGE plpgsql AS
            $$ BEGIN PERFORM nextval('checks'); RETURN NEW; END $$;
        CREATE CONSTRAINT TRIGGER "Any name?" AFTER INSERT ON {table} INITIALLY DEFERRED
            FOR EACH ROW WHEN (NEW.id = 1) EXECUTE FUNCTION tally()""")


def test_a_deferred_check_is_repeated_a_bounded_number_of_times():
    _count_checks("accounts")
    same(_provision(60), [])
    [checks] = query("SELECT last_value FROM checks")
    assert checks <= 51, checks


def test_a_deferred_check_is_bounded_outside_the_search_path():
    query("CREATE SCHEMA audit; CREATE TABLE audit.log (id INT)")
    rig.cleanup.callback(query, "DROP SCHEMA audit CASCADE")
    _count_checks("audit.log")
    same(_provision(60, "INSERT INTO audit.log VALUES (1)"), [])
    [checks] = query("SELECT last_value FROM checks")
    assert checks <= 51, checks


def test_a_deferred_check_is_bounded_across_the_calls_of_a_transaction():
    _count_checks("accounts")
    app = Application(**rig.PROVISIONING)
    app.call("migrate")
    customer = Customer(app)
    customer.go_live()
    with app.transaction() as own:
        for number in range(40):
            customer.assign(f"person{number}")
            if number % 10 == 9:
                own.receive(customer)
    same(query("SELECT count(*) FROM accounts"), [40])
    [checks] = query("SELECT last_value FROM checks")
    assert checks <= 51, checks


def test_a_swallowed_error_of_sql_fails_the_call(customer):
    careless = Application(swallows=True)
    customer.assign("ann")
    last_callback = "changes" if rig.language == "python" else "sessions"
    query(f"ALTER TABLE {last_callback} ADD CONSTRAINT refuses CHECK (false)")
    careless.fails("admit", customer.name, claims("ann"))
    same(query("SELECT id FROM accounts"), [])
    query(f"ALTER TABLE {last_callback} DROP CONSTRAINT refuses")
    careless.call("admit", customer.name, claims("ann"))


@only_in("typescript")
def test_in_typescript_within_throws_after_a_swallowed_error_of_sql(customer):
    customer.assign("ann")
    query("ALTER TABLE sessions ADD CHECK (false)")
    with Application(swallows=True).transaction() as own:
        error = own.fails("admit", customer.name, claims("ann"))
    assert "rolled back" in error.message, error


@only_in("typescript")
def test_in_typescript_reads_use_a_replaced_transaction(app, customer):
    ann = _sign_in(app, customer)
    query("CREATE SCHEMA tenant; ALTER TABLE rollcall_accounts SET SCHEMA tenant")
    rig.cleanup.callback(query, "DROP SCHEMA tenant CASCADE")
    tenant = Application("tenant")
    same(tenant.call("get", customer.name, ann["id"]), ann)
    same(tenant.call("check", customer.name, ann["id"], lock=False)["id"], ann["id"])


@only_in("typescript")
def test_in_typescript_a_failed_lookup_keeps_other_writes_on_sqlite(customer):
    answer = request("GET", f"{customer.root}/access?id={customer.assign('ann')}").json
    customer.assign("bob")
    scene = {"secret": rig.SECRET, "customer": customer.name, "claims": claims("ann"),
             "answer": answer, "webhook": customer.webhook()}
    library = rig.host_command()[-1]
    subprocess.run(["node", rig.HERE / "shared_sqlite.mjs", library, json.dumps(scene)], check=True)


def test_a_connection_without_a_transaction_is_refused(app, customer):
    customer.assign("ann")
    error = Connection(app).fails("admit", customer.name, claims("ann"))
    assert "transaction" in error.message, error
    same(query("SELECT id FROM accounts"), [])


@only_in("typescript")
def test_in_typescript_a_pool_is_no_transaction(app, customer):
    customer.assign("ann")
    error = app.fails("admit", customer.name, claims("ann"), connection="pool")
    assert "transaction" in error.message, error
    same(query("SELECT id FROM accounts"), [])


@only_in("typescript")
def test_in_typescript_a_vendors_own_adapter_works():
    query("DROP TABLE rollcall_accounts, rollcall_customers")
    _join_and_leave(Application("own"))


@only_in("python")
def test_in_python_the_raw_connection_of_sqlalchemy_works():
    _join_and_leave(Application("sqlalchemy"))
