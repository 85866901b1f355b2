"""The cluster runs two years ahead, and then with the right clock again."""
import os
from datetime import datetime, timedelta, timezone
from pathlib import Path

import pytest

from harness import STACK, down, up
from scim import Directory, request
from shifted import shift_programs
from waiting import wait_until

pytestmark = pytest.mark.slow


def are_ahead(d: Directory) -> list[bool]:
    info = request("GET", d.root).json
    [token] = request("GET", "/tokens").json
    rows = request("GET", d.root + "/refusals").json + request("GET", d.root + "/sign-ins").json
    times = [info["last_request"], info["last_refusal"], token["last_used"],
             *info["sign_ins"].values(), *(row["time"] for row in rows)]
    return [datetime.fromisoformat(time) > datetime.now(timezone.utc) for time in times if time]


def test_the_next_requests_replace_times_in_the_future(d: Directory) -> None:
    assert request("PATCH", d.root, {"match": "externalId"}).status == 200
    d.user(externalId="ann")
    programs = shift_programs(Path(os.environ["ROLLCALL_BIN"]), STACK, timedelta(days=730))
    down()
    up(f"ROLLCALL_BIN={programs}")
    d.send(400, "POST", "/Users", {})
    d.send(400, "POST", "/Groups", {})
    request("GET", d.root + "/access?missed=no_claim")
    request("GET", d.root + "/access?externalId=ann&hint=ann@example.org")
    wait_until(lambda: are_ahead(d) == [True] * 8)

    down()
    up()
    assert are_ahead(d) == [True] * 8
    d.send(400, "POST", "/Users", {})
    request("GET", d.root + "/access?missed=no_claim")
    wait_until(lambda: are_ahead(d) == [False] * 8)
    assert [row["count"] for row in request("GET", d.root + "/refusals").json] == [2, 1]
