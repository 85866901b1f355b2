#!/usr/bin/python3 -B
"""Measures what an application on PostgreSQL feels with Rollcall's libraries, and with Polis.

It needs `make all` and tests/frameworks/setup. tests/bench/README.md has the method.
"""
import argparse
import os
import signal
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from typing import Any
from urllib.parse import quote

from client import Client
from meter import HEADING, Meter
from stack import ISSUER, ROOT, Stack

SIDES = {"typescript": "TypeScript", "python": "Python", "polis": "Polis"}
CORE = "urn:ietf:params:scim:schemas:core:2.0"
PATCH_OP = "urn:ietf:params:scim:api:messages:2.0:PatchOp"
CONNECTIONS = 16
MEMBERS_PER_PATCH = 100
SESSIONS = 100
CHECKS_PER_SESSION = 20
LEAVERS = 30


def claims_of(number: int) -> dict[str, str]:
    return {"iss": ISSUER, "sub": f"00u{number}", "email": f"p{number}@birch.example"}


def patch(scim: Client, resource: str, **operation: object) -> None:
    scim.ask("PATCH", resource, {"schemas": [PATCH_OP], "Operations": [operation]})


def assign(scim: Client, number: int) -> str:
    """Searches for a user and then creates it, as Okta does. Returns its id."""
    claims = claims_of(number)
    email = claims["email"]
    found = scim.ask("GET", "/Users?filter=" + quote(f'userName eq "{email}"'))
    assert found["totalResults"] == 0, found
    user = {
        "schemas": [f"{CORE}:User"],
        "userName": email,
        "externalId": claims["sub"],
        "active": True,
        "name": {"givenName": "Person", "familyName": f"Number {number}"},
        "emails": [{"type": "work", "primary": True, "value": email}],
    }
    return scim.ask("POST", "/Users", user)["id"]


def first_sync(stack: Stack, meter: Meter, people: int) -> list[str]:
    """Returns the users' ids."""

    def await_everybody(table: str) -> None:
        count = f"SELECT count(*) FROM {table}"
        stack.wait_until(table, lambda: stack.query(count) == [(people,)], 300 + people / 2)

    with meter.measure("first sync: an account", people):
        with ThreadPoolExecutor(CONNECTIONS) as threads:
            users = list(threads.map(partial(assign, stack.scim), range(people)))
        await_everybody("accounts")
    with meter.measure("first sync: a team member", people):
        group = {"schemas": [f"{CORE}:Group"], "displayName": "Staff", "members": []}
        path = "/Groups/" + stack.scim.ask("POST", "/Groups", group)["id"]
        for start in range(0, people, MEMBERS_PER_PATCH):
            members = [{"value": user} for user in users[start : start + MEMBERS_PER_PATCH]]
            patch(stack.scim, path, op="add", path="members", value=members)
        await_everybody("team_members")
    return users


def sign_in(stack: Stack, meter: Meter) -> list[Any]:
    """Signs the first people in twice, and returns their sessions."""
    claims = [claims_of(number) for number in range(SESSIONS)]
    stack.app.ask("POST", "/admit", claims)
    with meter.measure("a sign-in", SESSIONS):
        return stack.app.ask("POST", "/admit", claims)


def check(stack: Stack, meter: Meter, sessions: list[Any]) -> None:
    requests = sessions * CHECKS_PER_SESSION
    with meter.measure("a request's check", len(requests)):
        assert all(stack.app.ask("POST", "/valid", requests)), "A session is void."


def deactivate(stack: Stack, meter: Meter, users: list[str], sessions: list[Any]) -> None:
    """On both sides, the transaction that closes an account also voids its sessions."""
    accounts = dict(stack.query("SELECT email, id FROM accounts"))
    is_closed = "SELECT 1 FROM accounts WHERE id = %s AND NOT open"
    with meter.measure("a deactivation", LEAVERS):
        for number in range(LEAVERS):
            patch(stack.scim, f"/Users/{users[number]}", op="replace", value={"active": False})
            account = accounts[claims_of(number)["email"]]
            stack.wait_until("a closed account", partial(stack.query, is_closed, account))
    expected = [number >= LEAVERS for number in range(SESSIONS)]
    assert stack.app.ask("POST", "/valid", sessions) == expected, "The wrong sessions are void."


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--people", type=int, default=10000, help="default: %(default)s")
    parser.add_argument("--batch", type=int, default=100, help="events in a webhook of Rollcall")
    parser.add_argument("--sides", nargs="+", choices=SIDES, default=SIDES, help="default: all")
    parser.add_argument("--profile", action="store_true", help="list the costliest statements")
    options = parser.parse_args()
    if options.people < SESSIONS:
        parser.error(f"--people must be at least {SESSIONS}")
    if not (ROOT / "tests/frameworks/node_modules").exists():
        parser.error("Polis is not installed; run tests/frameworks/setup")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # The servers stop then, too.

    print(f"{options.people} people, {os.cpu_count()} cores, load {os.getloadavg()[0]:.1f}\n")
    print(HEADING, flush=True)
    for side in options.sides:
        with ExitStack() as cleanup:
            stack = Stack(cleanup, side, options.batch)
            meter = Meter(stack, SIDES[side], options.profile)
            users = first_sync(stack, meter, options.people)
            sessions = sign_in(stack, meter)
            check(stack, meter, sessions)
            deactivate(stack, meter, users, sessions)


if __name__ == "__main__":
    main()
