"""Runs cases of warnings side by side, on one node with one worker.

A case may yield a time, counted from the file's start. It goes on once the cluster has been
restarted with its clock that far ahead. Each distinct time costs one restart.
"""
import os
from concurrent.futures import Future, ThreadPoolExecutor
from datetime import timedelta
from itertools import count
from pathlib import Path
from typing import Any, Callable, Iterator

from harness import STACK, down, up
from shifted import shift_programs
from scim import Directory, Object, events, same
from together import Case, Outcomes, joint_test
from vendor import ask, fitting, shown
from waiting import wait_until

numbers = count()


def new_directory(**settings: Any) -> Directory:
    return Directory(f"customer-{next(numbers)}", **settings)


def hire(d: Directory, name: str, **attributes: Any) -> str:
    return d.user(f"{name}@x.example", **{"externalId": f"key-{name}"} | attributes)


def await_notes() -> None:
    """Waits until the worker has noted all earlier requests. It sends its notes together.
    If they do not fit one batch, it sends failures first, so the witness is a success."""
    witness = new_directory()
    witness.read("/Users")
    wait_until(lambda: ask(200, "GET", witness.root)["last_request"])


def warns(d: Directory, **expected: Object) -> None:
    """Exactly these kinds must stand, with at least these details."""
    await_notes()
    standing = {one["kind"]: one for one in shown(d, "warnings")[0]}
    same(sorted(standing), sorted(expected))
    for kind, details in expected.items():
        same({name: standing[kind][name] for name in details}, details)


def announced(d: Directory, event_type: str = "directory.warning") -> list[str]:
    found = events(d.root, type=event_type)[0]
    return [fitting("Event", event)["data"]["warning"]["kind"] for event in found]


class _Case:
    def __init__(self, function: Case) -> None:
        self.function = function
        self.steps = self.take_steps()
        self.due: timedelta | None = timedelta()
        self.outcome: Future[None] = Future()

    def take_steps(self) -> Iterator[timedelta]:
        yield from self.function(new_directory()) or ()
        self.outcome.set_result(None)

    def advance(self) -> None:
        try:
            self.due = next(self.steps, None)
            if self.due:
                await_notes()  # A restart would lose them.
        except BaseException as error:  # pytest.fail() raises no Exception.
            self.outcome.set_exception(error)
            self.due = None


def on_timeline(case: Case) -> Callable[..., None]:
    """Decorates a case. It gets a new directory, and no other fixture."""
    return joint_test(case, _run)


def _run(functions: list[Case]) -> Outcomes:
    cases = [_Case(function) for function in functions]
    while times := [case.due for case in cases if case.due is not None]:
        if now := min(times):
            down()
            up(f"ROLLCALL_BIN={shift_programs(Path(os.environ['ROLLCALL_BIN']), STACK, now)}")
        with ThreadPoolExecutor(len(cases)) as pool:
            pool.map(_Case.advance, [case for case in cases if case.due == now])
    return {case.function: case.outcome for case in cases}
