"""Tests wait for a condition, and never for a time."""
import os
import sys
import time
from collections.abc import Callable
from typing import Any

PATIENCE_S = float(os.environ.get("TESTS_PATIENCE_S", 300))


def wait_until(condition: Callable[[], Any], what: Any = None, *, seconds: float = PATIENCE_S,
               pause_s: float = 0.05) -> Any:
    """Returns the condition's first true result. The pauses grow up to `pause_s`.

    `what` names the awaited state in a failure. If it is a function, it is called only then.
    """
    __tracebackhide__ = True
    deadline = time.monotonic() + seconds
    pause = pause_s / 16
    while time.monotonic() < deadline:
        if result := condition():
            return result
        time.sleep(pause)
        pause = min(2 * pause, pause_s)
    result, seen = _watch(condition)
    if result:
        return result
    awaited = what() if callable(what) else what or "the condition"
    raise AssertionError("\n    ".join([f"waited {seconds:g} s for {awaited}; last seen:", *seen]))


def _watch(condition: Callable[[], Any]) -> tuple[Any, list[str]]:
    """Calls the condition, and also returns what it and its own calls have returned.

    A condition such as `count() == 3` gives only False, and the reader needs the count.
    """
    seen = []
    here = sys._getframe()

    def note(frame: Any, event: str, value: Any) -> None:
        if event == "return" and here in (frame.f_back, frame.f_back and frame.f_back.f_back):
            seen.append(f"{frame.f_code.co_name}() returned {value!r:.600}")

    sys.setprofile(note)
    try:
        result = condition()
    finally:
        sys.setprofile(None)
    return result, seen[-10:] or [repr(result)]
