"""Who waits for whom, seen through the front of one node with one worker.

The tests compare what two clients get done in the same time, so a busy machine slows both.
"""
import contextlib
import ctypes
import json
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from threading import Event, Thread

import pytest

import costly
from scim import Directory, path_of, person, request, same
from vendor import as_vendor
from waiting import wait_until

pytestmark = [
    pytest.mark.slow,
    pytest.mark.cluster(ROLLCALL_WORKERS=1, ROLLCALL_WEBHOOK_NETWORKS="127.0.0.1"),
]

STACK = Path(os.environ["D"])
CLIENTS = 32


def _packed(body):
    return json.dumps(body, separators=(",", ":")).encode()


def _sender(d, method, path, body=None):
    """Without `d`, it sends to `default`."""
    root, bearer = (d.root, d.bearer) if d else ("", as_vendor())
    packed = body and _packed(body)
    return lambda: request(method, f"{root}/scim/v2{path}", packed, bearer)


@contextlib.contextmanager
def _flood(send, *statuses, clients=CLIENTS):
    """Gives the growing list of the flood's statuses."""
    done, seen = Event(), []

    def work():
        while not done.is_set():
            seen.append(send().status)

    with ThreadPoolExecutor(clients) as pool:
        workers = [pool.submit(work) for _ in range(clients)]
        try:
            wait_until(lambda: len(seen) >= clients)
            yield seen
        finally:
            done.set()
    for worker in workers:
        worker.result()
    assert set(seen) <= {429, *statuses}, set(seen)


def _overtakes(seen, act):
    """In the flood's own queue, each act would wait for a request of every client."""
    passed = []
    for number in range(9):
        before = len(seen)
        act(number)
        passed.append(len(seen) - before)
    assert sorted(passed)[2] < CLIENTS * 2 / 3, f"it waited for {passed} requests"


def _long_request(d):
    send = _sender(d, "POST", "/Users/.search", {"filter": f'userName eq "{"x" * 3000}"'})
    return lambda _: same(send().status, 200)


def _import(d, count):
    file = STACK / f"{count}.ndjson"
    file.write_text(f'{{"name":"One of {count}"}}\n' * count)
    subprocess.run([os.environ["ROLLCALL_BIN"] + "/rollcallctl", "import", file, "--directory",
                    d.root.split("/")[-1], "--socket", STACK / "node-1/raft.sock"],
                   check=True, capture_output=True)


def _costly_search(d):
    user = person("numbers", x=[1] * 15000)
    same(_sender(d, "POST", "/Users", user)().status, 201)
    return _sender(d, "POST", "/Users/.search", {"filter": " or ".join(["x eq 2"] * 120)})


@pytest.mark.usefixtures("cluster")
def test_similar_names_share_no_account():
    bad, good = Directory("customer-2"), Directory("customer-20")
    with _flood(_sender(bad, "PATCH", "/Users/1", costly.invalid_patch()), 400) as seen:
        _overtakes(seen, _long_request(good))


@pytest.mark.usefixtures("cluster")
def test_forms_without_credentials_do_not_count_for_default():
    form = b"grant_type=client_credentials" + b"&a" * 32000
    content = {"Content-Type": "application/x-www-form-urlencoded"}
    with _flood(lambda: request("POST", "/oauth/token", form, content), 401) as seen:
        _overtakes(seen, _long_request(None))


def test_administration_does_not_wait_for_default(d):
    with _flood(_costly_search(None), 200, 400) as seen:
        for path, bearer in ("/directories", {}), ("/tokens", {}), ("/whoami", d.bearer):
            _overtakes(seen, lambda _: same(request("GET", path, None, bearer).status, 200))


def test_webhooks_do_not_wait_for_a_flood(d):
    arrived = Event()

    class Receiver(BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            self.send_response_only(204)
            self.end_headers()
            arrived.set()

    def deliver(where, number):
        arrived.clear()
        where.user(f"u{number}")
        assert arrived.wait(60)

    search, other = _costly_search(d), Directory("other")
    with HTTPServer(("127.0.0.1", 0), Receiver) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        hook = request("POST", "/webhooks",
                       {"url": f"http://127.0.0.1:{server.server_port}/", "sync": False})
        same(hook.status, 201)
        with _flood(search, 200, 400) as seen:
            for where in d, other:
                _overtakes(seen, lambda number: deliver(where, number))
        same(request("DELETE", f"/webhooks/{hook.json['id']}").status, 204)
        server.shutdown()


def test_large_bodies_wait_for_each_other(d):
    _import(d, 5000)
    members = [one | {"display": "Ann Example"} for one in costly.members(5000)]
    groups = [d.group(name=str(number)) for number in range(4)]
    with ThreadPoolExecutor(4) as pool:
        for first in 0, 2000, 0:
            puts = pool.map(lambda group: d.put(group, {"displayName": group,
                                                        "members": members[first:]}), groups)
            same([len(group["members"]) for group in puts], [5000 - first] * 4)


def _seconds(send, times, clock=time.monotonic):
    began = clock()
    for _ in range(times):
        assert send().status < 429
    return clock() - began


def _worker_seconds():
    clock = ctypes.c_int()
    pid = int((STACK / "node-1/app.pid").read_text())
    same(ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)), 0)
    return time.clock_gettime(clock.value)


def test_a_light_neighbour_hardly_slows_large_pages(d):
    _import(d, 1000)
    light = Directory("light")
    read = _sender(light, "GET", path_of(light.user()))
    page = _sender(d, "GET", "/Users?count=1000")

    def slowdown():
        alone = _seconds(page, 10)
        with _flood(lambda: time.sleep(0.1) or read(), 200, clients=1) as seen:
            wait_until(lambda: len(seen) > 10)
            return _seconds(page, 10) / alone

    assert any(slowdown() < 1.5 for _ in range(8))


def test_a_busy_neighbour_holds_back_parsing_and_rendering(d):
    busy = Directory("busy")
    read = _sender(busy, "GET", path_of(busy.user()))
    same(_sender(d, "POST", "/Users", person("deep") | costly.nested())().status, 201)
    unheld = []
    for method, path, body in (("PATCH", "/Users/1", costly.invalid_patch()),
                               ("POST", "/Users/.search", costly.projection())):
        send = _sender(d, method, path, body)
        work = _seconds(send, 3, _worker_seconds) / 3
        with _flood(read, 200, clients=8) as seen:
            wait_until(lambda: len(seen) > 1000)
            before, took = len(seen), _seconds(send, 6)
            rate = (len(seen) - before) / took
        hold = min(work * min(rate / 50, work / 128e-6, 64), 1.5)  # rule 3 of fair.h
        if took < 5 * hold / 4:
            unheld.append(f"{path}: {took:.3f} s for 6 x {work:.4f} s, beside {rate:.0f} a second")
    assert not unheld, unheld


def test_a_costly_large_body_holds_back_the_next(d):
    busy = Directory("reader")
    read = _sender(busy, "GET", path_of(busy.user()))
    first = _sender(d, "PATCH", "/Groups/g1", costly.many_names())
    cheap = _sender(d, "PATCH", "/Groups/g1", {"x": "x" * 70000})
    work = _seconds(first, 1, _worker_seconds)
    with _flood(read, 200, clients=8) as seen:
        wait_until(lambda: len(seen) > 1000)
        before, took = len(seen), _seconds(first, 1)
        hold = min(work * (len(seen) - before) / took / 50, 1.5)
        assert _seconds(cheap, 1) > hold / 4, hold


def test_some_of_too_many_slow_pages_finish(d):
    for number in range(100):
        user = person(f"u{number}") | costly.nested()
        wait_until(lambda: _sender(d, "POST", "/Users?attributes=id", user)().status == 201)
    send, light = _sender(d, "POST", "/Users/.search", costly.projection()), Directory("beside")
    read = _sender(light, "GET", path_of(light.user()))
    with _flood(lambda: time.sleep(0.1) or read(), 200, clients=1), ThreadPoolExecutor(60) as pool:
        statuses = list(pool.map(lambda _: send().status, range(60)))
    assert 200 in statuses and set(statuses) <= {200, 429}, statuses
