#!/usr/bin/python3 -B
"""Measures how long leavers stay while a customer with a slow `create` goes live under gunicorn.

It needs `make all clients`. tests/bench/README.md has the method.
"""
import argparse
import os
import subprocess
import sys
import time
from contextlib import ExitStack
from dataclasses import dataclass
from statistics import median

import okta
import report
from members_stack import MembersStack, Side, in_shell, prepare
from stack import CUSTOMER

FIRST_TIMER_S = 30
LEAVERS_MAX = 100
POLL_S = 0.1
INVITE = """
    WITH added AS (
      INSERT INTO logins (email, name, verified) SELECT unnest(%s), '', true RETURNING id
    )
    INSERT INTO memberships SELECT %s, id, 'member' FROM added"""
EMAILS = "SELECT email FROM memberships JOIN logins ON id = login"


@dataclass
class Leaver:
    email: str
    left_s: float
    meets_timer: bool = False
    stayed_s: float | None = None


class GoingLive:
    """The first people are members already, and leave one by one. The others are the joiners."""

    def __init__(self, stack: MembersStack, options: argparse.Namespace) -> None:
        self.stack = stack
        self.options = options
        self.leavers: list[Leaver] = []
        self.timers: list[subprocess.Popen[bytes]] = []
        people = LEAVERS_MAX + options.people
        self.emails = [okta.claims_of(number)["email"] for number in range(people)]
        self.missing = set(self.emails[LEAVERS_MAX:])
        self.scim = stack.rehearse(CUSTOMER)
        self.users = okta.assign_all(self.scim, LEAVERS_MAX)
        stack.await_webhooks()
        stack.query(INVITE, self.emails[:LEAVERS_MAX], CUSTOMER)
        self._start_timer().wait()
        if not options.live_first:
            self._assign_joiners()
        stack.await_webhooks()

    def run(self) -> float:
        """Returns the seconds until all joiners are in and all leavers out, or until the limit."""
        self.stack.admin.ask("PATCH", f"/directories/{CUSTOMER}", {"live": True})
        if self.options.live_first:
            self._assign_joiners()
        began = time.monotonic()
        while True:
            now_s = time.monotonic() - began
            if now_s >= FIRST_TIMER_S + self.options.timer * len(self.timers):
                self.timers.append(self._start_timer())
            count = len(self.leavers)
            if self.missing and count < LEAVERS_MAX and now_s >= count * self.options.every:
                okta.deactivate(self.scim, self.users[count])
                self.leavers.append(Leaver(self.emails[count], now_s))
            self._observe(now_s)
            if now_s > self.options.limit or not (self.missing or self.staying()):
                return now_s
            time.sleep(POLL_S)

    def staying(self) -> list[Leaver]:
        return [leaver for leaver in self.leavers if leaver.stayed_s is None]

    def _assign_joiners(self) -> None:
        for number in range(LEAVERS_MAX, len(self.emails)):
            okta.assign(self.scim, number)

    def _start_timer(self) -> subprocess.Popen[bytes]:
        stack = self.stack
        timer = subprocess.Popen(in_shell("catch_up"), cwd=stack.app_folder, env=stack.environment)
        stack.cleanup.enter_context(timer)
        stack.cleanup.callback(timer.kill)
        return timer

    def _observe(self, now_s: float) -> None:
        members = {email for (email,) in self.stack.query(EMAILS)}
        self.missing -= members
        for leaver in self.staying():
            leaver.meets_timer |= any(timer.poll() is None for timer in self.timers)
            if leaver.email not in members:
                leaver.stayed_s = now_s - leaver.left_s
                progress = f"{leaver.stayed_s:.1f} s, {len(self.missing)} joiners are missing"
                print(f"a leaver at {leaver.left_s:.0f} s: {progress}", file=sys.stderr)


def print_delays(leavers: list[Leaver]) -> None:
    report.print_heading(["a leaver stays, s"], ["leavers", "median", "longest"])
    for meets_timer, label in (False, "with webhooks alone"), (True, "while the timer works"):
        delays = [one.stayed_s for one in leavers if one.meets_timer == meets_timer]
        if known := [delay for delay in delays if delay is not None]:
            report.print_row(label, str(len(known)), f"{median(known):.1f}", f"{max(known):.1f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--people", type=int, default=300, help="joiners; default: %(default)s")
    parser.add_argument("--create", type=float, default=0.4, help="seconds; default: %(default)s")
    parser.add_argument("--every", type=float, default=5, help="seconds between two leavers")
    parser.add_argument("--timer", type=float, default=60, help="seconds between two timers")
    parser.add_argument("--limit", type=float, default=400, help="seconds until the run gives up")
    parser.add_argument("--live-first", action="store_true", help="assign after going live")
    parser.add_argument("--released", action="store_true", help="use the last release's library")
    options = parser.parse_args()
    prepare()
    print(f"{options.people} joiners, {os.cpu_count()} cores, load {os.getloadavg()[0]:.1f}")
    with ExitStack() as cleanup:
        stack = MembersStack(cleanup, Side("django", options.released), options.create)
        customer = GoingLive(stack, options)
        seconds = customer.run()
    rest = f"{len(customer.missing)} joiners are missing and {len(customer.staying())} leavers stay"
    print(f"After {seconds:.0f} s, {rest}.")
    print_delays(customer.leavers)


if __name__ == "__main__":
    main()
