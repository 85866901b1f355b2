"""What the node does for a file source without a file: last days and approvals.

The last test moves the clock. tests/unit/raft/directory/admin/last_days_test.c has the exact rules.
"""
import os
import time
from datetime import timedelta
from pathlib import Path

import pytest

from file_customer import FileCustomer, keys, listed
from file_operation_test import back_up, load
from file_rows import day, person, staff
from harness import STACK, down, up
from scim import events, request
from shifted import shift_programs
from vendor import ask, bearer, configure, fitting
from waiting import wait_until

pytestmark = pytest.mark.cluster(nodes=3, ROLLCALL_SNAPSHOT_ENTRIES=50)


def last_days(fir):
    return ask(200, "GET", fir.root + "/source/last-days", None, fir.d.bearer)


def held(fir):
    """Returns the names in each list of people that is not empty."""
    lists = fitting("HeldRemovals", ask(200, "GET", fir.root + "/source/held"))
    return {kind: [one["displayName"] for one in lists[kind]]
            for kind in ("users", "returns", "transfers", "questions") if lists[kind]}


def approve(fir, status=202):
    ask(status, "POST", fir.root + "/source/run", {"approve": fir.source()["held"]["id"]},
        bearer(fir.d, "setup"))


def deactivations(fir):
    return [(one["actor"], fitting("Event", one)["data"].get("cause", {}).get("type"))
            for one in events(fir.root, type="user.deactivated")[0]]


def test_an_approval_removes_a_team_and_the_next_file_its_group(fir):
    fir.confirm(rows := staff(9, groups="Shop").edit(1, 2, 3, groups="Depot"))
    assert fir.send(rows := rows.without(1, 2, 3))["state"] == "held"
    approve(fir)
    wait_until(lambda: fir.source()["held"] is None)
    assert fir.active() == keys(*range(4, 10)) and fir.warnings() == {}
    assert deactivations(fir) == [("setup", "approval")] * 3
    assert listed(fir.send(rows)) == {"groups_delete": ["file:depot"]} and fir.warnings() == {}
    assert fir.send(rows.plus(person(1, groups="Shop")))["state"] == "held"


def test_everybody_who_waits_is_named_and_settled_one_by_one(fir):
    fir.send(rows := fir.begin(12).edit(6, status="Terminated"))
    rows = rows.without(1, 2, 3).edit(6, status="Active").edit(4, end=day(-1))
    fir.send(rows.plus(person(4, start=day(9))).edit(5, name="Nia Quist"))
    others = {"returns": ["Person No6"], "transfers": ["Person No4"], "questions": ["Person No5"]}
    assert held(fir) == {"users": [f"Person No{key}" for key in (1, 2, 3)]} | others
    approve(fir)
    wait_until(lambda: held(fir) == others)
    approve(fir, 409)
    for key, active in (6, True), (4, False):
        ask(200, "PATCH", f"{fir.root}/users/{fir.user(key).id}", {"active": active})
    hold = fitting("Source", fir.source())["held"]
    assert (hold["users"], hold["returns"], hold["questions"], hold["others"]) == (0, 0, 1, 1)
    assert fir.warnings() == {"source": "held"}


def test_the_lists_take_their_largest_size_and_nothing_invalid(fir):
    fir.begin(1)
    path = fir.root + "/source/last-days"
    run = ask(201, "POST", fir.root + "/source/runs", {"type": "file"}, fir.d.bearer)["run"]
    days = [[10 ** 14 + number, int(time.time()) + 86400 + number] for number in range(2000)]
    for lists in ({"last_days": days[::-1]}, {"last_days": [[1, 2]] * 2001}, {"last_days": [[1]]},
                  {"last_days": [1, 2]}, {"lapsed": [0]}, {"lapsed": ["1"]}, {"until": "soon"},
                  {"last_rows": [1, 2, 3]}, {"run": None}):
        ask(422, "PUT", path, {"run": run} | lists, fir.d.bearer)
    ask(204, "PUT", path, {"run": run, "last_days": days}, fir.d.bearer)
    for role in "read", "setup":
        ask(403, "GET", path, None, bearer(fir.d, role))
    configure(fir.d, frozen=True)
    load(fir, back_up(fir))
    assert last_days(fir)["last_days"] == days


def test_last_days_end_access_although_no_file_comes(cluster):
    """One customer is frozen over the day, one has been moved, and one restored."""
    plain, frozen, moved, restored = customers = [FileCustomer() for _ in range(4)]
    rows = staff(5).edit(1, 2, end=day(0)).edit(3, end=day(1))
    for fir in customers:
        fir.confirm(rows)
    for fir in frozen, moved:
        configure(fir.d, frozen=True)
    for fir in moved, restored:
        load(fir, back_up(fir))
    # The customers' clock showed noon, so the day has ended 13 hours later.
    later = shift_programs(Path(os.environ["ROLLCALL_BIN"]), STACK, timedelta(hours=13))
    down()
    up(f"ROLLCALL_BIN={later}")
    wait_until(lambda: request("GET", plain.root).status == 200)
    for fir in plain, moved:
        wait_until(lambda: fir.active() == keys(3, 4, 5))
    assert deactivations(plain) == [("last-day", "last_day")] * 2
    assert len(frozen.active()) == len(restored.active()) == 5
    configure(frozen.d, frozen=False)
    ask(202, "POST", restored.root + "/source/run")
    for fir in frozen, restored:
        wait_until(lambda: fir.active() == keys(3, 4, 5))

    ask(200, "PATCH", f"{plain.root}/users/{plain.user(2).id}", {"active": False})
    assert plain.send(rows.edit(1, 2, end=day(30)))["state"] == "held"
    assert plain.active() == keys(1, 3, 4, 5) and held(plain) == {"returns": ["Person No2"]}
