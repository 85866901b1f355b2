"""Measures `Members` with the guides' code, beside the last release and Polis.

It needs `make LTO=yes all clients` and tests/frameworks/setup.
tests/bench/README.md has the method.
"""
import argparse
import os
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from typing import NamedTuple

import okta
import report
from members_stack import KINDS, MembersStack, Side, prepare
from meter import Meter
from run import LEAVERS, await_rows
from stack import CUSTOMER, Stack


class Tables(NamedTuple):
    """The rows in which an application shows its progress."""

    members: str
    grouped: str
    by_id: str
    logins: str


POLIS = Tables("accounts", "team_members", "accounts WHERE open AND id = %s", "accounts")
GUIDE = Tables(
    "memberships",
    "memberships WHERE role = 'admin'",
    f"memberships WHERE org = '{CUSTOMER}' AND login = %s",
    "logins",
)


def first_sync(stack: Stack, meter: Meter, tables: Tables, people: int) -> list[str]:
    """Returns the users' ids. The guides have no teams, so there the group gives a role."""
    with meter.measure(report.ACCOUNT, people):
        users = okta.assign_all(stack.scim, people)
        await_rows(stack, tables.members, people)
    group = okta.create_group(stack.scim)
    if tables is GUIDE:
        stack.admin.ask("PUT", f"/directories/{CUSTOMER}/mappings/{group}", {"roles": ["admin"]})
    with meter.measure(report.MEMBER, people):
        okta.fill_group(stack.scim, group, users)
        await_rows(stack, tables.grouped, people)
    return users


def deactivate(stack: Stack, meter: Meter, tables: Tables, users: list[str]) -> None:
    """Polis answers only after its webhook, so the checks must not wait for the SCIM response."""
    ids = dict(stack.query(f"SELECT email, id FROM {tables.logins}"))
    find = f"SELECT 1 FROM {tables.by_id}"
    with ThreadPoolExecutor(1) as provider, meter.measure(report.DEACTIVATION, LEAVERS) as excluded:
        for number, user in enumerate(users[:LEAVERS]):
            login = ids[okta.claims_of(number)["email"]]
            response = provider.submit(okta.deactivate, stack.scim, user)
            stack.poll("a removal", lambda: not stack.query(find, login))
            removed = time.monotonic()
            response.result()
            excluded.seconds += time.monotonic() - removed
    await_rows(stack, tables.grouped, len(users) - LEAVERS)


def run_side(side: Side | str, options: argparse.Namespace) -> report.Round:
    with ExitStack() as cleanup:
        if isinstance(side, Side):
            tables = GUIDE
            stack = MembersStack(cleanup, side)
            stack.scim = stack.rehearse(CUSTOMER)
            stack.go_live(CUSTOMER)
        else:
            tables = POLIS
            stack = Stack(cleanup)
            stack.start("polis")
        meter = Meter(stack, str(side), options.profile)
        deactivate(stack, meter, tables, first_sync(stack, meter, tables, options.people))
        return meter.costs


def main() -> None:
    kinds = [*KINDS, "polis"]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--people", type=int, default=3000, help="default: %(default)s")
    parser.add_argument("--rounds", type=int, default=3, help="default: %(default)s")
    parser.add_argument("--sides", nargs="+", choices=kinds, default=kinds, help="default: all")
    parser.add_argument("--profile", action="store_true", help="list the costliest statements")
    options = parser.parse_args()
    if options.people < LEAVERS or options.rounds < 1:
        parser.error(f"--people must be at least {LEAVERS}, and --rounds at least 1")
    prepare()

    print(f"{options.people} people, {os.cpu_count()} cores, load {os.getloadavg()[0]:.1f}")
    sides: list[Side | str] = []
    for kind in options.sides:
        sides += ["Polis"] if kind == "polis" else [Side(kind, False), Side(kind, True)]
    results: report.Results = {str(side): [] for side in sides}
    for _ in range(options.rounds):
        for side in sides:
            results[str(side)].append(run_side(side, options))
        sides.reverse()
    report.print_times(results)
    report.print_ratios(results)
    report.print_costs(results)


if __name__ == "__main__":
    main()
