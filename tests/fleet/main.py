#!/usr/bin/env -S python3 -B
"""One random test of the real stack, with everything at once. See tests/README.md."""
import argparse
import importlib
import os
import shutil
import signal
import sys
import threading
import time
from collections import Counter
from pathlib import Path
from typing import Any, Callable

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "e2e"), str(HERE.parent / "sources")]
os.environ["P"] = "0"  # scim.py wants a port, but only its types and bodies are used here.
import journal  # noqa: E402
import later  # noqa: E402
import remains  # noqa: E402
from application import Application  # noqa: E402
from audit import ledger  # noqa: E402
from client import Client  # noqa: E402
from dns_server import DnsServer  # noqa: E402
from fleet import ROLES, Actor, Fleet, at_once, operations  # noqa: E402
from origins import Google, Slapd  # noqa: E402
from restore import restore  # noqa: E402
from stack import NODES, Stack  # noqa: E402
from trial import try_backup  # noqa: E402

# Each of the operator's checks waits for the sender to save its positions. So a shorter run has
# only the moves of restore.py.
OPERATOR_FROM_S = 60


def start(name: str, function: Callable[..., None], *arguments: Any) -> threading.Thread:
    thread = threading.Thread(None, journal.reporting()(function), name, arguments, daemon=True)
    thread.start()
    return thread


def act(fleet: Fleet, seed: str, seconds: float) -> None:
    ledger.begin(fleet.client)
    end = time.monotonic() + seconds
    for thread in [start(f"{role}-{number}", Actor(f"{seed} {role} {number}", fleet, role).run, end)
                   for role, (count, _) in ROLES.items() for number in range(count)]:
        thread.join()
    assert not journal.failures
    fleet.check()
    ledger.check(fleet.client)


def await_health(stack: Stack) -> None:
    """Once the faults are over, no node may go on reporting them."""
    def problems(node: int) -> set[str]:
        listed = Client(stack.port + node).ask("GET", "/cluster").json["problems"]
        return {one["kind"] for one in listed} & {"leader", "member", "log", "redis", "sender"}

    journal.wait_until(lambda: not any(map(problems, range(1, len(NODES) + 1))), "good health")


def run(stacks: list[Stack], application: Application, google: Google, slapd: Slapd,
        dns: DnsServer, seed: int, seconds: int) -> None:
    def operate(seed: str, share: float) -> None:
        if seconds >= OPERATOR_FROM_S:
            Actor(seed, fleet, "operator").run(time.monotonic() + share * seconds)
            fleet.check()

    first, second, trial = stacks
    fleet = Fleet(first, second, application, google, slapd, dns, seed)
    act(fleet, str(seed), 0.5 * seconds)
    remains.check(fleet.stack, fleet.honest + fleet.careless)
    await_health(fleet.stack)
    try_backup(fleet, trial)
    restores = 1 + seconds // 300
    operate(str(seed), 0.1)
    for number in range(restores):
        restore(Actor(f"{seed} {number}", fleet, "provider"))
        act(fleet, f"{seed} {number}", 0.2 * seconds / restores)
        operate(f"{seed} {number}", 0.2 / restores)
    later.check(fleet)
    print(", ".join(f"{one.__name__} {fleet.successes[one]}" for one in operations))
    kinds = Counter(event.warning["kind"] for d in fleet.directories
                    for event in d.history.values() if event.warning)
    print("events of warnings:", ", ".join(f"{kind} {count}" for kind, count in kinds.items()))
    print(f"{sum(len(d.history) for d in fleet.directories)} events written, "
          f"{sum(receiver.accepted for receiver in fleet.receivers)} received")


def main(google: Google, slapd: Slapd) -> int:
    for path in sorted(HERE.glob("operations/*.py")):
        importlib.import_module(f"operations.{path.stem}")
    by_name = {one.__name__: one for one in operations}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--seconds", type=int, default=10)
    parser.add_argument("--without", nargs="+", default=[], choices=by_name, metavar="OPERATION")
    options = parser.parse_args()
    for name in set(options.without):
        del operations[by_name[name]]
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)

    began = time.monotonic()
    stacks = [Stack(google.environment, nodes) for nodes in (NODES, NODES[:1], NODES[:1])]
    first, second, trial = stacks
    application = Application(second.folder)
    with journal.reporting(), DnsServer(first.dns_address) as dns:
        at_once(Stack.up, [first, second])
        thread = start("main", run, stacks, application, google, slapd, dns, options.seed,
                       options.seconds)
        while thread.is_alive() and not journal.failures:
            thread.join(0.2)
            for stack in stacks:
                stack.check()
    outcome = f"SEED={options.seed} SECONDS={options.seconds}, in {time.monotonic() - began:.0f} s"
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(number, lambda *_: None)
    application.down()
    for stack in stacks:
        with journal.reporting():
            stack.down()
            stack.check()  # A sanitizer reports leaks at the exit.
    if journal.failures:
        (first.folder / "journal").write_text("\n".join(list(journal.lines)) + "\n")
        print(f"fleet failed with {outcome}; its journal, logs and data are in {first.folder}, "
              f"those of the second cluster and of the receiver in {second.folder}, "
              f"and those of the trial in {trial.folder}")
        print(journal.failures[0].replace("[FAIL] fleet", f"[FAIL] fleet SEED={options.seed}"))
        print("0 passed, 1 failed")
        return 1
    for stack in stacks:
        shutil.rmtree(stack.folder)
    print(f"fleet passed with {outcome}\n1 passed, 0 failed")
    return 0


if __name__ == "__main__":
    with Slapd() as server, Google(server.folder) as mock:
        sys.exit(main(mock, server))
