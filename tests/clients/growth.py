"""Compares the cost of each large act at PEOPLE / 10 and at PEOPLE.

These tests are slow, so pytest collects them only when `scale` names this file.
"""
import time
from concurrent.futures import wait

import pytest

from going_live import PEOPLE, assert_linear
from postgres import query
from rig import PROVISIONING, Customer
from staff import Staff
from web import connections

pytestmark = [
    pytest.mark.needs("clients"),
    pytest.mark.application(**PROVISIONING),
    pytest.mark.usefixtures("customer"),
]


def _costs(app, count):
    vars(connections).clear()  # nginx may have closed an idle connection meanwhile.
    query("TRUNCATE rollcall_accounts, rollcall_items, rollcall_memberships")
    staff = Staff(app, Customer(app), count)
    acts = {
        "assign": staff.assign,
        "go live": staff.go_live,
        "idle": lambda: None,
        "push a group": lambda: staff.push("g1", staff.ids),
        "nest it": lambda: staff.push("g2", ["g1"]),
        "deactivate": lambda: staff.deactivate(staff.ids[0]),
        "delete the group": lambda: staff.delete("g1", staff.ids),
        "sync": lambda: staff.sync(staff.ids),
        "delete the directory": lambda: staff.send(("directory.deleted", {})),
    }
    costs = {}
    for name, act in acts.items():
        with app.counting() as costs[name]:
            start = time.monotonic()
            act()
            catching_up = app.start("catch_up", staff.name)
            wait([catching_up])  # Unlike `result`, this has no time limit.
            catching_up.result()
            seconds = time.monotonic() - start
        print(f"{count} people, {name}: {seconds:.2f} s, {costs[name]}", flush=True)
    return costs


def test_no_act_grows_faster_than_the_customer(app):
    small, large = [_costs(app, count) for count in (PEOPLE // 10, PEOPLE)]
    ratios = {(act, unit): large[act][unit] / max(small[act][unit], 1)
              for act in small for unit in ("rows", "statements", "writes")}
    print(f"the largest ratio is {max(ratios.values()):.1f}")
    assert max(ratios.values()) <= 12, ratios


def test_going_live_without_roles_is_linear(app):
    assert assert_linear(app) == 1
