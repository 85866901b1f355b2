"""Measures the timer of `Members` for many customers, beside the last release.

It needs `make LTO=yes all clients` and tests/console/setup. tests/bench/README.md has the method.
"""
import argparse
import os
import re
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from functools import partial
from http.client import HTTPConnection
from typing import NamedTuple

import okta
import report
from client import Client
from members_stack import RELEASE, MembersStack, Side, prepare
from meter import Cost, Meter
from run import await_rows

SIDES = [Side(kind, released) for kind in ("typescript", "python") for released in (False, True)]
CURRENT = [side for side in SIDES if not side.is_released]
CALLS_MAX = 10


class Customer(NamedTuple):
    scim: Client
    users: list[str]


def add_customer(stack: MembersStack, people: int, number: int) -> Customer:
    name = f"customer-{number}"
    scim = stack.rehearse(name)
    users = [okta.create(scim, person, name) for person in range(people)]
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


def applied_index(stack: MembersStack) -> int:
    with closing(HTTPConnection("127.0.0.1", stack.node_port)) as connection:
        connection.request("GET", "/metrics")
        page = connection.getresponse().read().decode()
    return int(re.findall(r"^rollcall_raft_applied_index (\d+)$", page, re.M)[0])


def print_ratios(costs: dict[Side, list[Cost]], entries: Counter[Side]) -> None:
    report.print_heading([f"this tree / {RELEASE}"], ["time", "processor time", "log entries"])
    for side in CURRENT:
        both = costs[side], costs[Side(side.kind, is_released=True)]
        times = [[[one.wall_ms for one in rounds]] for rounds in both]
        used = [[[sum(one.processor_ms.values()) for one in rounds]] for rounds in both]
        report.print_row(str(side), report.ratio(*times), report.ratio(*used), str(entries[side]))


def start_warm(stack: MembersStack, side: Side) -> Client:
    """In its first ten calls, the timer fetches each customer's domains and sends its report."""
    app = stack.add_application(side)
    for _ in range(CALLS_MAX):
        app.ask("POST", "/catchUp", [None])
    return app


def compare(stack: MembersStack, apps: dict[Side, Client], options: argparse.Namespace) -> None:
    work = f"an idle minute for {options.customers:,} customers"
    costs: dict[Side, list[Cost]] = {side: [] for side in SIDES}
    entries: Counter[Side] = Counter()
    for _ in range(options.rounds):
        for side, app in apps.items():
            meter, index = Meter(stack, str(side), options.profile), applied_index(stack)
            with meter.measure(work, 1):
                app.ask("POST", "/catchUp", [None])
            entries[side] += applied_index(stack) - index
            costs[side].append(meter.costs[work])
    results = {str(side): [{work: cost} for cost in costs[side]] for side in SIDES}
    report.print_times(results)
    report.print_costs(results)
    print_ratios(costs, entries)


def measure(stack: MembersStack, options: argparse.Namespace) -> None:
    with ThreadPoolExecutor(4) as threads:
        add = partial(add_customer, stack, options.people)
        customers = list(threads.map(add, range(options.customers)))
    stack.await_webhooks()
    # Run the timer, because on a busy machine the webhooks leave joiners to it.
    stack.app.ask("POST", "/catchUp", [None])
    await_rows(stack, "memberships", options.customers * options.people)
    stack.query("VACUUM ANALYZE")

    apps = {side: start_warm(stack, side) for side in SIDES}
    compare(stack, apps, options)
    while options.repeat and input("\nMeasure build/clients again? [y/n] ") == "y":
        apps |= {side: start_warm(stack, side) for side in CURRENT}
        compare(stack, apps, options)

    stack.admin.ask("PATCH", stack.endpoint, {"paused": True})
    report.print_heading(["without webhooks"], ["leavers who are left after each call"])
    for side in CURRENT:
        left = remove_leavers(stack, apps[side], customers)
        report.print_row(str(side), ", ".join(map(str, left)))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--customers", type=int, default=1000, help="default: %(default)s")
    parser.add_argument("--people", type=int, default=20, help="of each; default: %(default)s")
    parser.add_argument("--rounds", type=int, default=3, help="default: %(default)s")
    parser.add_argument("--profile", action="store_true", help="list the costliest statements")
    parser.add_argument("--repeat", action="store_true", help="keep the customers for more runs")
    options = parser.parse_args()
    if options.people < 2 or options.rounds < 1:
        parser.error("--people must be at least 2, and --rounds at least 1")
    prepare()
    print(f"{options.people} people each, {os.cpu_count()} cores, load {os.getloadavg()[0]:.1f}")
    with ExitStack() as cleanup:
        measure(MembersStack(cleanup, Side("typescript", is_released=True)), options)


if __name__ == "__main__":
    main()
