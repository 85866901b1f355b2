"""Measures what an application on PostgreSQL feels with Rollcall's libraries, and with Polis.

It needs `make LTO=yes all clients` and tests/frameworks/setup.
tests/bench/README.md has the method.
"""
import argparse
import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from typing import Any

import okta
import report
from meter import Meter
from stack import CUSTOMER, ROOT, Stack

SIDES = {"typescript": "TypeScript", "python": "Python", "polis": "Polis"}
SESSIONS = 100
CHECKS_PER_SESSION = 20
LEAVERS = 50
SMALL_CUSTOMER = "small-customer"
SMALL_CUSTOMER_PEOPLE = 20
LIBRARY_TABLES = "SELECT tablename FROM pg_tables WHERE starts_with(tablename, 'rollcall_')"
# This copies the rows that contain one name, once for each of the other names.
COPY_ROWS = """
    WITH originals AS MATERIALIZED (
      SELECT CAST(one AS text) AS fields FROM {table} one WHERE strpos(CAST(one AS text), %s) > 0
    )
    INSERT INTO {table} SELECT copied.* FROM originals, unnest(%s) other,
      unnest(ARRAY[CAST(replace(fields, %s, other) AS {table})]) copied"""


def await_rows(stack: Stack, table: str, rows: int) -> None:
    count = f"SELECT count(*) FROM {table}"
    stack.poll(table, lambda: stack.query(count) == [(rows,)], 60 + rows / 10)


def first_sync(stack: Stack, meter: Meter, people: int) -> list[str]:
    """Returns the users' ids."""
    with meter.measure(report.ACCOUNT, people):
        users = okta.assign_all(stack.scim, people)
        await_rows(stack, "accounts", people)
    with meter.measure(report.MEMBER, people):
        okta.fill_group(stack.scim, okta.create_group(stack.scim), users)
        await_rows(stack, "team_members", people)
    return users


def sign_in(stack: Stack, meter: Meter) -> list[Any]:
    """Signs the first people in twice, and returns their sessions."""
    claims = [okta.claims_of(number) for number in range(SESSIONS)]
    stack.app.ask("POST", "/admit", claims)
    with meter.measure(report.SIGN_IN, SESSIONS):
        return stack.app.ask("POST", "/admit", claims)


def check(stack: Stack, meter: Meter, sessions: list[Any]) -> None:
    ids = dict(stack.query("SELECT email, id FROM accounts WHERE roles = '{editor}'"))
    for number, account in enumerate(stack.app.ask("POST", "/accountOf", sessions)):
        email = okta.claims_of(number)["email"]
        expected = {"id": ids[email], "customer": CUSTOMER, "email": email, "roles": ["editor"]}
        assert account == expected, account
    requests = sessions * CHECKS_PER_SESSION
    with meter.measure(report.CHECK, len(requests)):
        assert all(stack.app.ask("POST", "/accountOf", requests)), "A session is void."


def deactivate(stack: Stack, meter: Meter, users: list[str], sessions: list[Any]) -> None:
    """Polis answers only after its webhook, so the checks must not wait for the SCIM response."""
    statements_per_check = round(meter.costs[report.CHECK].statements)
    with ThreadPoolExecutor(1) as provider, meter.measure(report.DEACTIVATION, LEAVERS) as excluded:
        for user, session in zip(users[:LEAVERS], sessions):
            response = provider.submit(okta.deactivate, stack.scim, user)
            [checks] = stack.app.ask("POST", "/awaitRefusal", [session])
            refused = time.monotonic()
            response.result()
            excluded.seconds += time.monotonic() - refused
            excluded.statements += checks * statements_per_check
    admitted = list(map(bool, stack.app.ask("POST", "/accountOf", sessions)))
    assert admitted == [number >= LEAVERS for number in range(SESSIONS)], admitted
    await_rows(stack, "team_members", len(users) - LEAVERS)


def add_small_customers(stack: Stack, count: int) -> list[str]:
    """Provisions one customer, and copies the library's rows for the rest. Returns their names."""
    scim = stack.connect(SMALL_CUSTOMER)
    [(accounts,)] = stack.query("SELECT count(*) FROM accounts")
    for number in range(SMALL_CUSTOMER_PEOPLE):
        okta.assign(scim, number)
    await_rows(stack, "accounts", accounts + SMALL_CUSTOMER_PEOPLE)
    stack.app.ask("POST", "/catchUp", [SMALL_CUSTOMER])
    copies = [f"copy-{number}" for number in range(1, count)]
    for (table,) in stack.query(LIBRARY_TABLES):
        stack.query(COPY_ROWS.format(table=table), SMALL_CUSTOMER, copies, SMALL_CUSTOMER)
    await_rows(stack, "rollcall_accounts", accounts + count * SMALL_CUSTOMER_PEOPLE)
    return [SMALL_CUSTOMER, *copies]


def catch_up(stack: Stack, meter: Meter, count: int) -> None:
    """Measures a minute in which nothing is left to do."""
    stack.app.ask("POST", "/catchUp", [CUSTOMER])
    customers = [CUSTOMER, *add_small_customers(stack, count - 1)]
    with meter.measure(f"a minute's `catchUp` for {count:,} customers", 1):
        stack.app.ask("POST", "/catchUp", customers)


def run_side(side: str, options: argparse.Namespace) -> report.Round:
    with ExitStack() as cleanup:
        stack = Stack(cleanup)
        stack.start(side, options.batch)
        meter = Meter(stack, SIDES[side], options.profile)
        users = first_sync(stack, meter, options.people)
        sessions = sign_in(stack, meter)
        check(stack, meter, sessions)
        deactivate(stack, meter, users, sessions)
        if side != "polis":
            catch_up(stack, meter, options.customers)
        return meter.costs


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--people", type=int, default=10000, help="default: %(default)s")
    parser.add_argument("--customers", type=int, default=1000, help="default: %(default)s")
    parser.add_argument("--rounds", type=int, default=3, help="default: %(default)s")
    parser.add_argument("--batch", type=int, default=100, help="events in a webhook of Rollcall")
    parser.add_argument("--sides", nargs="+", choices=SIDES, default=SIDES, help="default: all")
    parser.add_argument("--profile", action="store_true", help="list the costliest statements")
    options = parser.parse_args()
    if options.people < SESSIONS:
        parser.error(f"--people must be at least {SESSIONS}")
    if options.customers < 3:
        parser.error("--customers must be at least 3")
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    if not any(ROOT.glob("build/clients/*.tgz")):
        parser.error("the libraries are not packed; run make clients")
    if not (ROOT / "tests/frameworks/node_modules").exists():
        parser.error("Polis is not installed; run tests/frameworks/setup")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # The servers stop then, too.

    print(f"{options.people} people, {os.cpu_count()} cores, load {os.getloadavg()[0]:.1f}")
    sides = list(options.sides)
    results: report.Results = {SIDES[side]: [] for side in sides}
    for _ in range(options.rounds):
        for side in sides:
            results[SIDES[side]].append(run_side(side, options))
        sides.append(sides.pop(0))  # Another side begins the next round.
    report.print_times(results)
    report.print_ratios(results)
    report.print_costs(results)


if __name__ == "__main__":
    main()
