#!/usr/bin/python3 -B
"""Measures the timer of `Members` for many customers, beside the last release.

It needs `make all clients` and tests/console/setup. tests/bench/README.md has the method.
"""
import argparse
import os
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from typing import NamedTuple

import okta
import report
from client import Client
from members_stack import MembersStack, Side, prepare
from meter import Meter
from run import await_rows

SIDES = [Side(kind, released) for kind in ("typescript", "python") for released in (False, True)]
CALLS_MAX = 10


class Customer(NamedTuple):
    scim: Client
    users: list[str]


def add_customer(stack: MembersStack, people: int, number: int) -> Customer:
    name = f"customer-{number}"
    scim = stack.rehearse(name)
    users = [okta.assign(scim, person, name) for person in range(people)]
    scim.connection.close()
    stack.go_live(name)
    return Customer(scim, users)


def remove_leavers(stack: MembersStack, app: Client, customers: list[Customer]) -> list[int]:
    """Gives each customer a leaver. Returns how many are still members after each call."""
    for scim, users in customers:
        okta.deactivate(scim, users.pop())
        scim.connection.close()
    staying = sum(len(customer.users) for customer in customers)
    left: list[int] = []
    while len(left) < CALLS_MAX and 0 not in left:
        app.ask("POST", "/catchUp", [None])
        [(members,)] = stack.query("SELECT count(*) FROM memberships")
        left.append(members - staying)
    return left


def measure(stack: MembersStack, options: argparse.Namespace) -> None:
    with ThreadPoolExecutor(4) as threads:
        add = partial(add_customer, stack, options.people)
        customers = list(threads.map(add, range(options.customers)))
    await_rows(stack, "memberships", options.customers * options.people)
    stack.await_webhooks()
    stack.query("VACUUM ANALYZE")

    apps = {side: stack.add_application(side) for side in SIDES}
    # In its first round, the timer compares each customer that an older release has connected.
    for app in apps.values():
        for _ in range(CALLS_MAX):
            app.ask("POST", "/catchUp", [None])
    results: report.Results = {str(side): [] for side in SIDES}
    for _ in range(options.rounds):
        for side, app in apps.items():
            meter = Meter(stack, str(side), options.profile)
            with meter.measure(f"an idle minute for {options.customers:,} customers", 1):
                app.ask("POST", "/catchUp", [None])
            results[str(side)].append(meter.costs)
    report.print_times(results)
    report.print_costs(results)

    stack.admin.ask("PATCH", stack.endpoint, {"paused": True})
    report.print_heading(["without webhooks"], ["leavers who are left after each call"])
    for side, app in apps.items():
        if not side.is_released:
            report.print_row(str(side), ", ".join(map(str, remove_leavers(stack, app, customers))))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--customers", type=int, default=1000, help="default: %(default)s")
    parser.add_argument("--people", type=int, default=20, help="of each; default: %(default)s")
    parser.add_argument("--rounds", type=int, default=3, help="default: %(default)s")
    parser.add_argument("--profile", action="store_true", help="list the costliest statements")
    options = parser.parse_args()
    if options.people < 2 or options.rounds < 1:
        parser.error("--people must be at least 2, and --rounds at least 1")
    prepare()
    print(f"{options.people} people each, {os.cpu_count()} cores, load {os.getloadavg()[0]:.1f}")
    with ExitStack() as cleanup:
        measure(MembersStack(cleanup, Side("typescript", is_released=True)), options)


if __name__ == "__main__":
    main()
