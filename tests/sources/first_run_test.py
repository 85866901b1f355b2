"""A run with many creations has several under way, and keeps the promises of a run with few."""
import http.client
import http.server
import json
import os
import socket
import socketserver
import ssl
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from typing import Any, NamedTuple

import pytest

from file_customer import FileCustomer, keys
from file_rows import UTC_OFFSET, person, staff
from harness import down, up
from ldap_customer import Customer
from scim import FRONT, request
from waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=1)]

LANES, LAST_IN_ORDER, OVERLAP_MIN = 16, 16, 64


class Write(NamedTuple):
    method: str
    path: str
    key: str  # the externalId of a creation, or the field that the proxy's `key_field` names
    request_id: str
    under_way: int  # the SCIM writes at its arrival, including itself


class Reply(NamedTuple):
    status: int
    body: bytes = b""


#: Gets a write and a function that passes it on. Without a reply, the connection is closed.
Policy = Callable[[Write, Callable[[], Reply]], Reply | None]


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: "Proxy"

    def serve(self) -> None:
        self.server.connections.add(self)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))

        def forward() -> Reply:
            with closing(http.client.HTTPConnection("127.0.0.1", FRONT)) as nginx:
                nginx.request(self.command, self.path, body, dict(self.headers))
                answer = nginx.getresponse()
                return Reply(answer.status, answer.read())

        if self.command != "GET" and "/scim/" in self.path:
            key = json.loads(body or "{}").get(self.server.key_field, "")
            reply = self.server.write(self, key, forward)
        else:
            reply = forward()
        self.close_connection = reply is None
        if reply is not None:
            head = f"HTTP/1.1 {reply.status} X\r\nContent-Length: {len(reply.body)}\r\n\r\n"
            with suppress(OSError):
                self.wfile.write(head.encode() + reply.body)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = serve


class Proxy(socketserver.ThreadingTCPServer):
    """Stands between a connector and nginx, and records the SCIM writes."""

    daemon_threads = True
    request_queue_size = 64
    key_field = "externalId"

    def __init__(self, address: Any, tls: ssl.SSLContext | None = None) -> None:
        self.address_family = socket.AF_UNIX if isinstance(address, str) else socket.AF_INET
        super().__init__(address, Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.lock = threading.Lock()
        self.under_way = 0
        self.reset()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def reset(self) -> None:
        self.writes: list[Write] = []
        self.connections: set[Handler] = set()
        self.policy: Policy = lambda write, forward: forward()

    def write(self, request: Handler, key: str, forward: Callable[[], Reply]) -> Reply | None:
        with self.lock:
            self.under_way += 1
            write = Write(request.command, request.path, key, request.headers["Idempotency-Key"],
                          self.under_way)
            self.writes.append(write)
        try:
            return self.policy(write, forward)
        finally:
            with self.lock:
                self.under_way -= 1

    def created(self) -> list[Write]:
        return [one for one in self.writes if one.method == "POST" and "/Users" in one.path]

    def gather(self, first: int, then: Policy = lambda write, forward: forward()) -> None:
        """Holds back the creations from user `first` on, until all lanes are waiting."""
        all_arrived = threading.Barrier(LANES, timeout=15)
        held = set(keys(*range(first, first + LANES)))

        def policy(write, forward):
            if write.key in held:
                held.remove(write.key)
                with suppress(threading.BrokenBarrierError):
                    all_arrived.wait()
            return then(write, forward)

        self.policy = policy


@pytest.fixture(scope="module")
def listening(cluster):
    os.environ["ROLLCALL_EDGE_SOCKET"] = str(cluster / "proxy.sock")
    with Proxy(os.environ["ROLLCALL_EDGE_SOCKET"]) as proxy:
        down()
        up()
        yield proxy
        proxy.shutdown()
    del os.environ["ROLLCALL_EDGE_SOCKET"]


@pytest.fixture
def proxy(listening):
    listening.reset()
    return listening


@pytest.fixture
def c(proxy):
    return FileCustomer()


def _confirm(c, rows, status=200):
    """Unlike FileCustomer.confirm, this lets the run differ from its preview."""
    plan = c.preview(rows)["plan"]
    return c.ask(status, "file", rows, confirm=plan, utc_offset=UTC_OFFSET)


def _keys_by_id(c):
    users = c.users()
    return sorted(users, key=lambda key: int(users[key].id))


def test_creations_overlap_and_each_person_gets_the_right_groups(proxy, c):
    rows = [person(i, groups=f"Team {i // 3}") for i in range(1, 121)]
    c.confirm(rows)
    assert max(one.under_way for one in proxy.writes) > 1
    assert {key: user.groups for key, user in c.users().items()} == {
        row.id: {row.groups} for row in rows}
    assert c.source()["counts"]["written"] == len(proxy.writes) == 120 + 2 * 41


@pytest.mark.parametrize("size, at_once", [(3, LANES), (200, 2)])
def test_groups_are_filled_together_up_to_500_members(proxy, c, size, at_once):
    all_arrived = threading.Barrier(at_once, timeout=15)

    def gather_patches(write, forward):
        if write.method == "PATCH":
            all_arrived.wait()
        return forward()

    proxy.policy = gather_patches
    groups = "|".join(f"Team {i}" for i in range(2 * at_once))
    c.confirm(staff(200).edit(*range(1, size + 1), groups=groups))
    assert max(one.under_way for one in proxy.writes if one.method == "PATCH") == at_once
    assert [len(group["members"]) for group in c.resources("Groups")] == [size] * 2 * at_once


def test_rows_without_access_do_not_hold_up_the_lanes(proxy, c):
    leavers = (person(f"x{i}", status="Terminated") for i in range(100))
    proxy.gather(40)
    c.confirm([row for pair in zip(staff(100), leavers) for row in pair])
    assert max(one.under_way for one in proxy.writes) == LANES
    assert c.active() == keys(*range(1, 101))


def test_the_last_people_get_the_highest_ids_in_the_order_of_their_rows(proxy, c):
    # The last row has more groups than there are creations that go in order.
    rows = staff(100).edit(100, groups="|".join(f"Team {i}" for i in range(20)))
    proxy.gather(101 - LAST_IN_ORDER - LANES)
    c.confirm(rows)
    assert _keys_by_id(c)[-LAST_IN_ORDER:] == [row.id for row in rows[-LAST_IN_ORDER:]]
    assert {one.under_way for one in proxy.created()[-LAST_IN_ORDER:]} == {1}
    assert max(one.under_way for one in proxy.writes) == LANES


def test_a_run_with_few_creations_writes_one_at_a_time(proxy, c):
    rows = c.begin(OVERLAP_MIN - 4, groups="Sales|Staff|Support")
    assert {one.under_way for one in proxy.writes} == {1}
    assert _keys_by_id(c) == [row.id for row in rows]


def test_leavers_are_written_before_any_creation(proxy, c):
    rows = c.begin(30).edit(9, status="Terminated").without(10).plus(*map(person, range(31, 131)))
    proxy.reset()
    c.confirm(rows)
    assert [(one.method, one.under_way) for one in proxy.writes[:3]] == [
        ("PATCH", 1), ("PATCH", 1), ("POST", 1)]


def test_a_lost_answer_creates_nobody_twice(proxy, c):
    lost = set(keys(*range(40, 40 + LANES)))

    def lose_once(write, forward):
        reply = forward()
        if write.key not in lost:
            return reply
        lost.remove(write.key)
        return [None, Reply(429), Reply(503), Reply(504)][int(write.key) % 4]

    proxy.gather(40, lose_once)
    assert c.confirm(staff(100))["state"] == "done"
    assert len(proxy.writes) == 100 + LANES
    assert len({one.request_id for one in proxy.writes}) == 100
    assert len({(one.key, one.request_id) for one in proxy.writes}) == 100
    assert len(c.resources("Users")) == c.source()["counts"]["written"] == 100


def test_a_proxy_that_allows_two_requests_refuses_few(proxy, c):
    proxy.policy = lambda write, forward: forward() if write.under_way <= 2 else Reply(429)
    assert c.confirm(staff(300))["state"] == "done"
    assert 300 < len(proxy.writes) < 400
    assert len(c.active()) == 300


def test_a_refused_person_stops_nobody_and_joins_no_group(proxy, c):
    taken = Reply(409, b'{"detail":"taken"}')
    proxy.gather(40, lambda write, forward: taken if write.key in ("41", "50") else forward())
    rows = staff(100).edit(41, 42, groups="Sales")
    answer = _confirm(c, rows)
    assert answer["state"] == "partial"
    assert [one["externalId"] for one in answer["lists"]["refused"]] == ["41", "50"]
    assert c.active() == keys(*set(range(1, 101)) - {41, 50})
    assert [key for key, user in c.users().items() if user.groups] == ["42"]


def test_a_failure_ends_the_run_after_the_writes_under_way(proxy, c):
    def fail(write, forward):
        return {"40": Reply(500), "41": Reply(503), "42": Reply(403)}.get(write.key) or forward()

    proxy.gather(40, fail)
    assert "(HTTP 500)" in _confirm(c, staff(100), 504)["detail"]
    assert proxy.under_way == 0
    assert c.active() == keys(*range(1, 40), *range(43, 40 + LANES))
    assert c.source()["counts"]["written"] == len(c.active())
    proxy.reset()
    assert c.confirm(staff(100))["state"] == "done" and len(c.active()) == 100


def test_a_newer_run_stops_all_lanes(proxy, c):
    has_begun = threading.Event()

    def wait_for_newer_run(write, forward):
        if int(write.key) >= 40:
            has_begun.wait(15)
        return forward()

    proxy.policy = wait_for_newer_run
    with ThreadPoolExecutor(1) as pool:
        answer = pool.submit(_confirm, c, staff(100))
        wait_until(lambda: len(proxy.writes) == 39 + LANES, "all lanes to wait")
        begun = request("POST", c.root + "/source/runs", {"type": "file"}, c.d.bearer)
        assert begun.status == 201
        has_begun.set()
        assert answer.result()["state"] == "stopped"
    assert c.active() == keys(*range(1, 40))
    assert len(proxy.writes) == 39 + LANES


def test_an_ldap_connector_overlaps_its_creations_and_keeps_its_tls_connections(world, server):
    c = Customer(world, server)
    server.group("Staff", server.users(map(str, range(1, 151))))
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(server.folder / "server.pem", server.folder / "server.key")
    with Proxy(("127.0.0.1", 0), tls) as proxy:
        proxy.key_field = "userName"
        proxy.gather(40)
        c.run(to=f"https://127.0.0.1:{proxy.server_address[1]}{c.path}/scim/v2", to_ca=server.ca,
              says="writes 152, refused 0")
        proxy.shutdown()
    assert max(one.under_way for one in proxy.writes) == len(proxy.connections) == LANES
    assert len(c.active()) == len(c.resources("Groups")[0]["members"]) == 150
