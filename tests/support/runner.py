"""Runs groups of tests from one queue, and sums their results.

A group prints "N passed, N failed", and "  SKIP  TEST: REASON" for each skip. A step of CI may
print "  OK    …" instead, and then counts as one test. A group that prints neither has failed, and
so has one that leaves a process running (tests/reap.c).
"""
import os
import re
import shlex
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path
from queue import PriorityQueue
from typing import NamedTuple

from groups import Group
from needs import NEEDS, ROOT

CORES = len(os.sched_getaffinity(0))
#: How many groups run at once. Those with a real clock mostly wait, and the others use the
#: processor meanwhile. Steps that boot hosts share the machine's networks, so they run in turn.
#: Steps that other load could mislead run last, and alone.
SLOTS = {"clock": int(os.environ.get("E2E_JOBS", 4)), "processor": CORES, "hosts": 1, "last": 1}
# A leak or undefined behaviour must end a test with a signal, because Criterion ignores exit codes.
SANITIZERS = {"ASAN_OPTIONS": "abort_on_error=1:detect_leaks=1:strict_string_checks=1",
              "UBSAN_OPTIONS": "abort_on_error=1:print_stacktrace=1"}


class Result(NamedTuple):
    label: str
    passed: int
    failed: int
    skips: list[str]
    seconds: float = 0
    processor_seconds: float = 0
    #: What a reader needs to understand a failure.
    failure: str = ""


def run_group(group: Group, build: Path) -> Result:
    log = build / "logs" / f"{group.label.replace(':', '/').removesuffix('/*')}.log"
    log.parent.mkdir(parents=True, exist_ok=True)
    variables = {**SANITIZERS, **os.environ, **group.variables}
    command = group.command
    if group.kind != "step:":
        variables.setdefault("ROLLCALL_BIN", str(ROOT / build))
        command = [str(build / "reap"), *command]
    began = time.monotonic()
    with log.open("w") as output:
        process = subprocess.Popen(command, env=variables, stdin=subprocess.DEVNULL,
                                   stdout=output, stderr=output)
    # Daemons become children of reap, so this includes their processor time.
    _, status, used = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    text = log.read_text(errors="replace")
    passed, failed, skips, reason = _judge(group, process.returncode, text)
    failure = f"{_excerpt(text)}\n{reason} The whole output is in {log}.\n{_again(group)}"
    return Result(group.label, passed, failed, skips, time.monotonic() - began,
                  used.ru_utime + used.ru_stime, failure if failed else "")


def _judge(group: Group, status: int, text: str) -> tuple[int, int, list[str], str]:
    skips = re.findall(r"^  SKIP  (.*)", text, re.M)
    passed = failed = 0
    if sums := re.findall(r"^(\d+) passed, (\d+) failed(?:, \d+ skipped)?$", text, re.M):
        passed, failed = map(int, sums[-1])
    elif group.kind == "step:" and status == 0 and re.search("^  OK ", text, re.M):
        passed = 1
    if status != 0:
        return passed, failed or 1, skips, f"It ended with {status}."
    if not (passed or failed or skips):
        return 0, 1, skips, "It ended without a result."
    return passed, failed, skips, ""


def _excerpt(text: str) -> str:
    """Unit tests provoke many messages, so only Criterion's own lines are shown if it has some."""
    marked = re.findall(r"^(?:\[(?:----|FAIL|CRASH|ERR )\]|\| |left running).*", text, re.M)
    lines = marked if "[====]" in text and marked else text.splitlines()
    return "\n".join(line[:300] for line in lines[-100:])


def _again(group: Group) -> str:
    words = [f"{name}={value}" for name, value in (os.environ | group.variables).items()
             if name in ("SEED", "PYTHONHASHSEED", "WERROR", *group.variables)
             and name not in ("TESTS_SHARE", "TESTS_TIMES")]
    words += group.command if group.kind == "step:" else ["make", "test", f"T={group.name}"]
    return f"again: env {shlex.join(words)}"


def show(result: Result) -> Result:
    lines = [f"  SKIP  {skip}" for skip in result.skips]
    took = f"in {result.seconds:.0f} s, processor {result.processor_seconds:.1f} s"
    if result.failed:
        lines += [result.failure, f"  FAIL  {result.label}: {result.failed} failed {took}"]
    elif result.passed:
        lines += [f"  OK    {result.label}: {result.passed} passed {took}"]
    print("".join(f"{line}\n" for line in lines), end="", flush=True)
    return result


def run_all(groups: list[Group], run: Callable[[Group], Result],
            prepare: Callable[[str], str]) -> list[Result]:
    """Starts the groups in their order. While a need is prepared, the groups without it run.

    `prepare` takes the name of a need, and returns why it has failed, or else nothing.
    """
    pools = {name: ThreadPoolExecutor(size) for name, size in SLOTS.items()}
    queues = {name: PriorityQueue[int]() for name in SLOTS}
    waiting = dict(enumerate(groups))
    missing = [need for need in NEEDS if any(need in one.needs for one in groups)]
    results, runs = [], []
    try:
        while True:
            ready = [rank for rank in waiting if set(missing).isdisjoint(waiting[rank].needs)]
            if not missing and {groups[rank].slots for rank in ready} == {"last"}:
                wait(runs)
            else:
                ready = [rank for rank in ready if groups[rank].slots != "last"]
            for rank in ready:
                queues[groups[rank].slots].put(rank)
            for slots in [waiting.pop(rank).slots for rank in ready]:
                runs.append(pools[slots].submit(lambda queue: show(run(groups[queue.get()])),
                                                queues[slots]))
            if not missing and not waiting:
                return results + [one.result() for one in runs]
            if missing and (failure := prepare(need := missing.pop(0))):
                results.append(show(Result(f"need:{need}", 0, 1, [], failure=failure)))
                waiting = {rank: one for rank, one in waiting.items() if need not in one.needs}
    finally:
        for pool in pools.values():
            pool.shutdown(wait=False, cancel_futures=True)


def finish(results: list[Result]) -> int:
    """Prints the sum, and returns the exit status. A CI service may show only the output's end."""
    for result in results:
        if result.failed:
            print(f"  FAIL  {result.label}", *result.failure.splitlines()[-12:], sep="\n        ")
    passed = sum(result.passed for result in results)
    failed = sum(result.failed for result in results)
    skipped = sum(len(result.skips) for result in results)
    print(f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else ""))
    return 1 if failed or not passed else 0
