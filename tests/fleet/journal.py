"""What all threads of a run share: its record, its failures, and the way to wait."""
import re
import threading
import time
import traceback
from collections import deque
from contextlib import contextmanager
from typing import Any, Callable, Iterator

import waiting

PATIENCE_S = 240
MARK = re.compile(r"firm-\d+x")  # A directory's name, which is a part of each of its texts.

lines: deque[str] = deque(maxlen=200_000)
failures: list[str] = []


def note(text: str) -> None:
    now = time.time()
    clock = f"{time.strftime('%T', time.gmtime(now))}.{int(now % 1 * 1000):03}"
    lines.append(f"{clock} {threading.current_thread().name}: {text}")


@contextmanager
def reporting() -> Iterator[None]:
    """Turns an exception into a failure of the run, with the last lines about its directories."""
    try:
        yield
    except (Exception, KeyboardInterrupt) as error:
        marks = set(MARK.findall(str(error)))
        related = [line for line in list(lines)[-5000:]
                   if not marks or "signal" in line or marks & set(MARK.findall(line))]
        calls = [f"{frame.name}:{frame.lineno}"
                 for frame in traceback.extract_tb(error.__traceback__)[1:]]
        failures.append("\n".join([*(line[:200] for line in related[-20:]),
                                   f"[FAIL] fleet: {type(error).__name__}: {error!s:.3000}",
                                   "in " + " > ".join(calls)]))


def wait_until(condition: Callable[[], Any], what: str | Callable[[], str]) -> Any:
    """Returns the condition's first true result. It gives up when any thread has failed."""
    def attempt() -> Any:
        result = condition()
        assert result or not failures, "another thread has failed"
        return result

    return waiting.wait_until(attempt, what, seconds=PATIENCE_S, pause_s=0.3)


def check_marks(text: str, owner: str, where: str) -> None:
    for mark in set(MARK.findall(text)) - {owner}:
        start = max(text.index(mark) - 150, 0)
        raise AssertionError(f"{where} is for {owner}, but has a text of {mark}: "
                             f"{text[start:start + 400]}")
