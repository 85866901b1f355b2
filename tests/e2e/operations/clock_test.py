"""The cluster runs two years ahead, and then with the right clock again."""
import os
from datetime import datetime, timedelta, timezone
from pathlib import Path

import pytest

from harness import STACK, down, up
from scim import Directory, request
from shifted import shift_programs
from waiting import wait_until

pytestmark = [
    pytest.mark.group("clock/that_was_ahead_shows_no_last_request_in_the_future"),
    pytest.mark.usefixtures("cluster"),
]


def _are_ahead(d: Directory) -> set[bool]:
    info = request("GET", d.root).json
    [token] = request("GET", "/tokens").json
    [refusal] = request("GET", d.root + "/refusals").json
    times = info["last_request"], info["last_refusal"], token["last_used"], refusal["time"]
    return {datetime.fromisoformat(time) > datetime.now(timezone.utc) for time in times}


def test_times_return_with_the_clock(d: Directory) -> None:
    programs = shift_programs(Path(os.environ["ROLLCALL_BIN"]), STACK, timedelta(days=730))
    down()
    up(f"ROLLCALL_BIN={programs}")
    d.send(400, "POST", "/Users", {})
    wait_until(lambda: request("GET", d.root).json["last_refusal"])
    assert _are_ahead(d) == {True}
    down()
    up()
    assert _are_ahead(d) == {False}
