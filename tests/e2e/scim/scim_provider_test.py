"""A provider works in parallel on three nodes while leaders are killed. No request may fail."""
import os
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from http.client import IncompleteRead
from pathlib import Path
from threading import Barrier
from typing import Any, Callable, Iterable

import pytest

from scim import FRONT, NODES, Directory, Object, path_of, refs, request, same
from waiting import wait_until
from web import PATIENCE_S

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=3)]

USERS, GROUPS = 1000, 50


def _settled_leader() -> int | None:
    if any(request("GET", "/readyz", port=FRONT + node).status != 200 for node in NODES):
        return None
    return request("GET", "/cluster").json["leader"]


def _while_the_leader_dies(work: Callable[[Any], Any], items: Iterable[Any],
                           threads: int = 16) -> list[Any]:
    """Does the work in parallel. The leader is killed halfway, and started again at the end."""
    items, stack = list(items), os.environ["D"]
    wait_until(_settled_leader)

    def step(number: int) -> Any:
        if number == len(items) // 2:
            leader = wait_until(lambda: request("GET", "/cluster").json["leader"])
            os.kill(int(Path(stack, f"node-{leader}/raft.pid").read_text()), signal.SIGKILL)
        return work(items[number])

    try:
        with ThreadPoolExecutor(threads) as pool:
            return list(pool.map(step, range(len(items))))
    finally:
        up = subprocess.run([os.environ["ROOT"] + "/deploy/local", "up", "--dir", stack],
                            capture_output=True)
        assert up.returncode == 0, up.stderr


def _by_index(d: Directory, endpoint: str, total: int, count: int) -> dict[str, Object]:
    def read(start: int) -> Object:
        path = f"{endpoint}?count={count}&startIndex={start}"
        try:
            return d.read(path)
        except IncompleteRead:  # The node died while it was sending this page.
            return d.read(path)

    pages = _while_the_leader_dies(read, range(1, total + 1, count), threads=2)
    same([page["totalResults"] for page in pages], [total] * len(pages))
    return {one["id"]: one for page in pages for one in page["Resources"]}


class _Copy:
    """What an application knows that follows the feed."""

    def __init__(self, d: Directory) -> None:
        self.directory, self.cursor, self.items = d, "", {}

    def follow(self) -> None:
        changes, self.cursor = self.directory.changes(self.cursor)
        for change in changes:
            key = change.get("group", ""), change["id"]
            self.items[key] = change.get("resource")
            if change.get("deleted"):
                self.items = {other: item for other, item in self.items.items()
                              if other != key and other[0] != change["id"]}


def test_parallel_adds_leave_every_member(d: Directory) -> None:
    users, group, start = d.users(100), d.group(), Barrier(100, timeout=PATIENCE_S)

    def add(number: int) -> None:
        start.wait()
        d.patch(group, ("Add", "members", refs(users[number])), port=FRONT + NODES[number % 3])

    with ThreadPoolExecutor(100) as pool:
        list(pool.map(add, range(100)))
    d.holds(group, *users)

    group = d.group(name="millers")
    _while_the_leader_dies(lambda user: d.patch(group, ("Add", "members", refs(user))), users, 50)
    d.holds(group, *users)


def test_life_cycle_loses_nothing(d: Directory) -> None:
    # The provider connects.
    same(d.read("/ServiceProviderConfig")["patch"]["supported"], True)
    d.finds('userName eq "connection-test"')
    copy = _Copy(d)

    # The first sync looks for each user, creates it, and adds it to a team.
    teams = _while_the_leader_dies(lambda n: d.group(name=f"team {n}", externalId=f"g{n}"),
                                   range(GROUPS))
    people: dict[str, Object] = {}
    members: dict[str, set[str]] = {team: set() for team in teams}

    def enrol(number: int) -> str:
        person = {"userName": f"p{number}@mill.example", "externalId": f"hr-{number}",
                  "active": True}
        d.finds(f'userName eq "{person["userName"]}"')
        user, team = d.user(**person), teams[number % GROUPS]
        d.patch(team, ("Add", "members", refs(user)))
        people[user] = person
        members[team].add(user)
        return user

    users = _while_the_leader_dies(enrol, range(USERS))
    copy.follow()

    # A group that is larger than any page, and than 64 KiB, keeps its members when one is added.
    everybody = d.group(name="everybody", externalId="all", members=[
        {"value": user, "display": people[user]["userName"], "$ref": "../.." + path_of(user)}
        for user in users] + refs(*teams[1:]))
    d.patch(everybody, ("Add", "members", refs(teams[0])))
    d.holds(everybody, *users, *teams)
    members[everybody] = {*users, *teams}

    # People are renamed, moved, disabled and deleted.
    def change(number: int) -> None:
        user, team, other = users[number], teams[number % GROUPS], teams[(number + 7) % GROUPS]
        if number % 4 == 0:
            people[user]["userName"] = f"renamed{number}@mill.example"
            d.put(user, people[user])
        elif number % 4 == 1:
            d.patch(team, ("Remove", "members", refs(user)))
            d.patch(other, ("Add", "members", refs(user)))
            members[team].remove(user)
            members[other].add(user)
        elif number % 4 == 2:
            d.patch(user, ("Replace", "active", "False"))
            people[user]["active"] = False
        else:
            d.delete(user)
            del people[user]
            members[team].remove(user)
            members[everybody].remove(user)

    _while_the_leader_dies(change, range(400))
    d.delete(teams[0])
    del members[teams[0]]
    members[everybody].remove(teams[0])

    # The provider reconciles by paging.
    listed = _by_index(d, "/Users", len(people), 100)
    same(sorted(listed), sorted(people))
    for user, person in people.items():
        same({name: listed[user][name] for name in person}, person)
        same(sorted(one["value"] for one in listed[user]["groups"]),
             sorted(group for group in members if user in members[group]))
    groups = _by_index(d, "/Groups", len(members), 10)
    same(sorted(groups), sorted(members))
    for group, expected in members.items():
        same(sorted(one["value"] for one in groups[group]["members"]), sorted(expected))

    # A walk by cursor misses nobody, although users are deleted behind it.
    walked, cursor = [], ""
    while cursor is not None:
        page = d.read(f"/Users?count=20&attributes=id&cursor={cursor}")
        walked += [one["id"] for one in page["Resources"]]
        cursor = page.get("nextCursor")
        d.delete(walked[-1])
        del people[walked[-1]]
        for expected in members.values():
            expected.discard(walked[-1])
    same(walked, list(listed))

    # The application's copy equals what the provider believes.
    copy.follow()
    pairs = [(group, member) for group in members for member in members[group]]
    same(sorted(copy.items.keys() ^ {*pairs, *(("", one) for one in people | members)}), [])
    for user, person in people.items():
        same({name: copy.items["", user][name] for name in person}, person)
