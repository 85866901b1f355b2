"""One directory does its worst on three nodes, and neither the cluster nor a neighbour suffers.

No test sets an upper bound on wall-clock time. They look at terms, statuses, the order of the log,
sizes, and the share of a node's processor time that one turn of its loop takes.
"""
import contextlib
import json
import os
import signal
import socket
import subprocess
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Barrier, Event, Thread
from typing import Any, Iterator

import pytest

import costly
from scim import FRONT, NODES, Answer, Directory, Object, patch_body, path_of, person, request, same
from waiting import wait_until
from web import PATIENCE_S, connections

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=3, ROLLCALL_ELECTION_MS=2000)]

STACK = Path(os.environ["D"])
Request = tuple[str, str, Object]  # method, path below /scim/v2, body


def _ctl(*arguments: str | Path) -> None:
    subprocess.run([os.environ["ROLLCALL_BIN"] + "/rollcallctl", *arguments, "--socket",
                    STACK / "node-1/raft.sock"], check=True, capture_output=True)


def _terms() -> list[int]:
    return [request("GET", "/cluster", port=FRONT + node).json["term"] for node in NODES]


def _settle() -> None:
    """Waits until every node has applied all that is committed."""
    for node in NODES:
        wait_until(lambda: request("GET", "/users?limit=1", port=FRONT + node).status == 200)


def _try(d: Directory, sent: Request) -> Answer:
    method, path, body = sent
    answer = request(method, d.root + "/scim/v2" + path,
                     json.dumps(body, separators=(",", ":")).encode(), d.bearer)
    assert answer.status != 429 or answer.headers["Retry-After"], "429 without Retry-After"
    return answer


def _insist(d: Directory, status: int, *sent: Any) -> Any:
    """Repeats a request for as long as the directory is beyond its share."""
    answer = wait_until(lambda: (got := _try(d, sent)).status != 429 and got)
    assert answer.status == status, f"{sent[:2]}: {answer.status} {answer.json!s:.300}"
    return answer.json


def _users(d: Directory, count: int, attributes: Object) -> list[str]:
    return [path_of(_insist(d, 201, "POST", "/Users?attributes=id",
                            person(f"u{number}") | attributes)["id"])
            for number in range(count)]


def _at_once(d: Directory, requests: list[Request], *statuses: int) -> list[Answer]:
    """Sends the requests through the front. Returns the answers other than 429."""
    ready = Barrier(len(requests))

    def send(number: int) -> Answer:
        ready.wait()
        return _try(d, requests[number])

    with ThreadPoolExecutor(len(requests)) as pool:
        answers = [one for one in pool.map(send, range(len(requests))) if one.status != 429]
    found = {answer.status for answer in answers}
    assert found and found <= set(statuses), f"the statuses: {found}"
    return answers


@contextlib.contextmanager
def _beside_a_neighbour(d: Directory) -> Iterator[list[int]]:
    """Another directory reads and writes at each node. Gives the indexes of its writes."""
    quiet, done, indexes = Directory("by-" + d.root.split("/")[-1][:40]), Event(), []
    path = path_of(quiet.user())

    def work(node: int) -> None:
        for last in iter(lambda: done.wait(0.01), None):
            body = patch_body(("replace", "title", f"{node} {len(indexes)}"))
            answer = quiet.send(200, "PATCH", path, body, port=FRONT + node)
            indexes.append(int(answer.headers["Raft-Index"]))
            quiet.send(200, "GET", path, port=FRONT + node)
            if last:
                return

    _settle()
    terms = _terms()
    with ThreadPoolExecutor(len(NODES)) as pool:
        workers = [pool.submit(work, node) for node in NODES]
        try:
            yield indexes
        finally:
            done.set()
    _settle()
    assert _terms() == terms, f"the terms rose from {terms} to {_terms()}"
    for worker in workers:
        worker.result()


class _Watchdog(Thread):
    """Restarts a follower under a service manager that wants a sign from every turn."""

    def __init__(self) -> None:
        super().__init__(daemon=True)
        _settle()
        node = request("GET", "/cluster").json["leader"] % len(NODES) + 1
        self.pid_file = STACK / f"node-{node}/raft.pid"
        self.samples: list[tuple[int, int]] = []  # processor time, and the signs read after it
        self.manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.manager.bind("")
        self.killed = self.pid_file.read_text()
        os.kill(int(self.killed), signal.SIGKILL)
        wait_until(lambda: request("GET", "/readyz", port=FRONT + node).status != 200)
        self.start()
        settings = {"NOTIFY_SOCKET": "@" + self.manager.getsockname()[1:].decode(),
                    "WATCHDOG_USEC": "15000"}
        subprocess.run([os.environ["ROOT"] + "/deploy/local", "up", "--dir", STACK],
                       env=os.environ | settings, check=True, capture_output=True)
        vars(connections).clear()
        _settle()

    def ticks(self) -> int:
        stat = Path(f"/proc/{int(self.pid_file.read_text())}/stat").read_text()
        return sum(map(int, stat.rpartition(")")[2].split()[11:13]))

    def run(self) -> None:
        with contextlib.suppress(OSError):  # The node is gone.
            while self.manager.recv(512, socket.MSG_PEEK):
                ticks, signs = self.ticks(), 0
                with contextlib.suppress(BlockingIOError):
                    while self.manager.recv(512, socket.MSG_DONTWAIT):
                        signs += 1
                self.samples.append((ticks, signs))

    def saw_short_turns(self, since: int = 0) -> None:
        """No turn may have taken a third of the time. If this thread was late, and so found
        several signs, their turns share the time between two samples."""
        count = len(self.samples)
        wait_until(lambda: len(self.samples) > count + 1)
        samples = ([(0, 1)] + self.samples)[since:]
        longest = max((after - before) / (first + second - 1)
                      for (before, first), (after, second) in zip(samples, samples[1:]))
        total = samples[-1][0] - samples[0][0]
        assert longest < total / 3, f"one turn took {longest} of {total} ticks"


def test_a_start_on_costly_entries_feeds_the_watchdog(d: Directory) -> None:
    for one in (d, Directory("second"), Directory("third")):
        user, = _users(one, 1, costly.many_roles())
        for _ in range(20):
            _insist(one, 400, "PATCH", user, costly.refused_patch())
    _Watchdog().saw_short_turns()


def test_users_with_many_emails_are_swept_in_short_turns(d: Directory) -> None:
    def is_swept(node: int) -> bool:
        url = f"http://127.0.0.1:{FRONT + node}/metrics"
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                url, timeout=PATIENCE_S) as metrics:
            return b"unswept_rows 0\n" in metrics.read()

    watchdog = _Watchdog()
    _users(d, 300, costly.emails("e"))
    _settle()
    since, terms = len(watchdog.samples), _terms()
    same(request("DELETE", f"{d.root}?confirm={d.root.split('/')[-1]}").status, 204)
    _settle()
    wait_until(lambda: all(map(is_swept, NODES)))
    watchdog.saw_short_turns(since)
    same(_terms(), terms)


def test_costly_patches_cause_no_election(d: Directory) -> None:
    users = _users(d, 180, costly.roles(300))
    with _beside_a_neighbour(d):
        _at_once(d, [("PATCH", user + "?attributes=id", costly.valid_patch("x")) for user in users],
                 200)


def test_costly_searches_cause_no_election(d: Directory) -> None:
    _users(d, 8, costly.nested())
    token = {"name": "reader", "role": "read", "directory": d.root.split("/")[-1]}
    writer, reader = d.bearer, request("POST", "/tokens", token).json["token"]
    with _beside_a_neighbour(d):
        d.bearer = {"Authorization": "Bearer " + reader}
        for body in (costly.long_search("x pr"), costly.long_search()):
            for answer in _at_once(d, [("POST", "/Users/.search", body)] * len(NODES), 200, 400):
                assert answer.status == 200 or answer.json["scimType"] == "tooMany"
    same(_insist(d, 400, "POST", "/Users/.search", costly.long_search())["scimType"], "tooMany")
    d.bearer = writer
    d.finds('userName eq "nobody"')


def test_slow_pages_come_whole_or_get_429(d: Directory) -> None:
    _users(d, 100, costly.nested())
    slow = ("POST", "/Users/.search", costly.projection())
    short = ("POST", "/Users/.search", costly.projection() | {"count": 1})
    with _beside_a_neighbour(d):
        answers = _at_once(d, [slow, slow, slow, short] * 20, 200)
        sizes = [len(answer.json["Resources"]) for answer in answers]
        assert 1 in sizes and set(sizes) <= {1, 100}, f"the pages had {sizes} users"
        same(len(_insist(d, 200, *slow)["Resources"]), 100)


def test_huge_bodies_wait_before_they_are_read(d: Directory) -> None:
    body, began = b" " * 1_100_000 + json.dumps(costly.remove_members()).encode(), time.monotonic()
    group = d.group()
    for _ in range(3):
        d.send(204, "PATCH", path_of(group), body)
    assert time.monotonic() - began >= 1.9


def test_deleted_users_do_not_fill_the_memory(d: Directory) -> None:
    def backup_bytes(name: str) -> int:
        _ctl("backup", STACK / name)
        return (STACK / name).stat().st_size

    same(request("PATCH", d.root, {"quota_bytes": 100_000}).status, 200)
    before = backup_bytes("before")
    for number in range(200):
        user, = _users(d, 1, {"externalId": f"{number:032000}"})
        _insist(d, 204, "DELETE", user, None)
    grown = backup_bytes("after") - before
    assert grown < 4 << 20, f"the backup grew by {grown} bytes"


def test_large_changes_take_turns_with_other_writes(d: Directory) -> None:
    count, file = 20_000, STACK / "users.ndjson"
    file.write_text('{"name":"Ann"}\n' * count)
    _ctl("import", file, "--directory", d.root.split("/")[-1])
    groups = [path_of(_insist(d, 201, "POST", "/Groups?attributes=id", {
        "displayName": str(number), "members": costly.members(count)})["id"])
        for number in range(12)]
    with _beside_a_neighbour(d) as writes:
        answers = _at_once(d, [("PATCH", group, costly.remove_members()) for group in groups], 204)
    # Changes that follow the same number of the neighbour's writes were applied in a row.
    places = [sum(index < int(answer.headers["Raft-Index"]) for index in writes)
              for answer in answers]
    assert max(map(places.count, places)) <= 4, f"the changes came after {sorted(places)} writes"


def test_a_leaver_is_disabled_at_the_quota(d: Directory) -> None:
    user = d.user("ann@mill.example")
    quota = request("GET", d.root).json["bytes"] + 20
    same(request("PATCH", d.root, {"quota_bytes": quota}).status, 200)
    renamed = ("replace", "userName", "0123456789abcdef" * 2 + "ann@mill.example")
    d.send(507, "PATCH", path_of(user), patch_body(renamed))
    d.patch(user, renamed, ("replace", "active", False))
    d.shows(user, userName=renamed[2], active=False)
