"""Receivers that misbehave, all at the same time. TLS, and limits."""
import os
import re
import signal
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from glob import glob
from pathlib import Path

import pytest

import scim
from harness import issue, kill, up
from scim import Directory, await_ends_of_warnings, events, same, without_warnings
from together import side_by_side
from waiting import wait_until
from webhooks import ROOT, STACK, Endpoint, Receiver, head, name_of, request, reserve_port

pytestmark = pytest.mark.slow

CHUNKED = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"


@pytest.fixture(scope="module", autouse=True)
def sender_with_an_authority(cluster):
    issue("ca")
    issue("good", "IP:127.0.0.1", "ca")
    issue("other", "DNS:a.example", "ca")
    issue("unknown", "IP:127.0.0.1")
    (STACK / "ca.pem").chmod(0o644)
    # The sender starts again with proxy variables. They name the front, which is no proxy.
    kill("sender")
    up("env {http,https,all}_proxy=http://127.0.0.1:$P ROLLCALL_WEBHOOK_CA=$D/ca.pem")


def _fails(d, url):
    """Returns how the first event fails. Both events must arrive at once at another URL."""
    good = Receiver()
    with Endpoint(url, d, paused=True, sync=False) as endpoint:
        d.users(2)
        endpoint.patch(paused=False)
        failure = endpoint.failure()
        same([failure["directory"], failure["sequence"]], [name_of(d), 1])
        endpoint.patch(url=good.url)
        endpoint.drain()
        same(good.sequences(d), [1, 2])
    return failure


def _arrives(d, receiver):
    with Endpoint(receiver.url, d, sync=False) as endpoint:
        d.users(2)
        endpoint.drain()
        same(receiver.sequences(d), [1, 2])


def _drip(first, then, pause_s):
    yield first
    while True:
        time.sleep(pause_s)
        yield then


def _replace_sender():
    pid = int((STACK / "node-1/sender.pid").read_text())
    os.kill(pid, signal.SIGKILL)
    wait_until(lambda: not glob(f"/proc/{pid}/task/*/fd/*"), "the sender has closed its files")
    subprocess.run([ROOT + "/deploy/local", "up", "--dir", STACK], check=True,
                   stdout=subprocess.DEVNULL)


@side_by_side
def test_https_with_a_trusted_authority(d):
    _arrives(d, Receiver(tls=STACK / "good"))


@side_by_side
def test_https_with_an_unknown_authority(d):
    receiver = Receiver(tls=STACK / "unknown")
    assert "certificate" in _fails(d, receiver.url)["error"] and not receiver.posts


@side_by_side
def test_https_with_the_certificate_of_another_host(d):
    receiver = Receiver(tls=STACK / "other")
    assert "subject name" in _fails(d, receiver.url)["error"] and not receiver.posts


@side_by_side
def test_an_address_that_is_not_listed(d):
    receiver = Receiver(host="127.0.0.2")
    for host in ("127.0.0.2", "[::ffff:127.0.0.2]", "2130706434"):
        with Endpoint(receiver.url.replace("127.0.0.2", host), d, sync=False) as endpoint:
            assert "ROLLCALL_WEBHOOK_NETWORKS" in endpoint.test()["error"]
    assert not receiver.posts


@side_by_side
def test_a_closed_port(d):
    with reserve_port() as reserved:
        assert "onnect" in _fails(d, f"http://127.0.0.1:{reserved.getsockname()[1]}")["error"]


@side_by_side
def test_a_redirect_is_not_followed(d):
    target = Receiver()
    receiver = Receiver(lambda _: head(307, "Location: " + target.url))
    same([_fails(d, receiver.url)["status"], target.posts], [307, []])


@side_by_side
def test_a_head_that_never_ends_holds_up_no_other_endpoint(d):
    receiver = Receiver(lambda _: _drip(b"HTTP/1.1 200 OK\r\n", b"a: b\r\n", 0.5))
    good = Receiver()
    with Endpoint(receiver.url, d, sync=False) as endpoint, Endpoint(good.url, d, sync=False):
        d.users(2)
        good.got(2)
        same(endpoint.get()["failing"], [])
        assert "timed out" in endpoint.failure()["error"]


@side_by_side
def test_a_flood_of_headers(d):
    receiver = Receiver(lambda _: _drip(b"HTTP/1.1 200 OK\r\n", b"a: b\r\n" * 999, 0))
    assert "64 KiB" in _fails(d, receiver.url)["error"]


@side_by_side
def test_a_flood_after_200_counts(d):
    _arrives(d, Receiver(lambda _: _drip(CHUNKED, b"1000\r\n" + b"a" * 4096 + b"\r\n", 0)))


@side_by_side
def test_trailers_and_early_hints_are_good(d):
    _arrives(d, Receiver(lambda _: [b"HTTP/1.1 103 Early Hints\r\n\r\n",
                                    CHUNKED + b"1\r\na\r\n0\r\nServer-Timing: a\r\n\r\n"]))


@side_by_side
def test_of_an_answer_256_bytes_are_kept(d):
    receiver = Receiver(lambda _: head(500, body=b'\xff\0"' + "é".encode() * 5000))
    same(_fails(d, receiver.url)["answer"], '?\0"' + "é" * 126 + "?")


@side_by_side
def test_a_slow_receiver_gets_each_event_once(d):
    _arrives(d, Receiver(lambda _: time.sleep(3) or head(200)))


@side_by_side
def test_retry_after_is_honoured_until_a_patch(d):
    answers = iter((head(429, "Retry-After: 4"), head(503, "Retry-After: 3600")))
    receiver = Receiver(lambda _: next(answers))
    with Endpoint(receiver.url, d, sync=False) as endpoint:
        d.user()
        wait_until(lambda: endpoint.failure()["status"] == 503)
        assert receiver.posts[1].time - receiver.posts[0].time > 3.9
        receiver.answer = lambda _: head(200)
        request("POST", endpoint.path + "/rotate")
        endpoint.test()
        same(receiver.sequences(d), [1, 1])
        endpoint.patch()
        endpoint.drain()


@side_by_side
def test_a_patch_during_an_attempt_is_not_lost(d):
    patched, good = threading.Event(), Receiver()
    receiver = Receiver(lambda _: patched.wait() and head(503, "Retry-After: 3600"))
    with Endpoint(receiver.url, d, sync=False) as endpoint:
        d.user()
        receiver.got(1)
        endpoint.patch(url=good.url)
        endpoint.test()
        patched.set()
        endpoint.drain()


@side_by_side
def test_a_refused_event_holds_up_only_its_directory(d):
    other, refused = Directory("beside-the-refused"), (name_of(d), 2)
    receiver = Receiver(lambda e: head(422 if (e["directory"], e["sequence"]) == refused else 200))
    with Endpoint(receiver.url, None, paused=True, sync=False) as endpoint:
        d.users(3)
        endpoint.patch(paused=False)
        wait_until(lambda: receiver.sequences(d).count(2) > 1)
        other.users(20)
        wait_until(lambda: receiver.sequences(other) == list(range(1, 21)))
        same([endpoint.failure()["sequence"], max(receiver.sequences(d))], [2, 2])
        endpoint.seek(d, 3)
        wait_until(lambda: 3 in receiver.sequences(d))


@side_by_side
def test_a_batch_is_narrowed_to_the_refused_event(d):
    def answer(batch):
        sequences = [event["sequence"] for event in without_warnings(batch["data"])]
        if 7 in sequences:
            return head(500, *["Retry-After: 3600"] * (len(sequences) == 8))
        taken.extend(sequences)
        return head(200)

    taken = []
    with Endpoint(Receiver(answer).url, d, batch=50, paused=True, sync=False) as endpoint:
        d.users(8)
        endpoint.patch(paused=False)
        same([endpoint.failure()[name] for name in ("sequence", "through")], [1, 8])
        endpoint.patch()
        wait_until(lambda: (f := endpoint.failure())["sequence"] == 7 == f.get("through", 7))
        same(endpoint.failure()["type"], "user.created")
        endpoint.seek(d, 8)
        endpoint.drain()
    same(taken, [1, 2, 3, 4, 5, 6, 8])


@side_by_side
def test_a_gateway_gets_the_headers(d):
    receiver, headers = Receiver(), {f"X-Key-{n}": f"a: {n:502}" for n in range(8)}
    with Endpoint(receiver.url, d, headers=headers, sync=False) as endpoint:
        d.user()
        same({name: receiver.got(1)[0].headers[name] for name in headers}, headers)
        endpoint.patch(headers={})
        d.group()
        assert "X-Key-0" not in receiver.got(2)[1].headers


@side_by_side
def test_a_dead_endpoint_is_probed_by_one_request_at_a_time(d):
    def repeats():
        """First attempts have no rate, and the other tests' directories cause them at any time."""
        first = {}
        return sorted(post.time - began for post in receiver.posts[:]
                      if first.setdefault(post.json["directory"], post) is not post)

    many = [Directory(f"dead-{number}") for number in range(24)]
    receiver = Receiver(lambda _: time.sleep(0.3) or [])
    with Endpoint(receiver.url, None, paused=True, sync=False) as endpoint:
        for one in many:
            one.user()
        began = time.monotonic()
        endpoint.patch(paused=False)
        wait_until(lambda: endpoint.get()["failing_directories"] >= 24 and len(repeats()) >= 4)
        # There is at most one each second. A busy machine can only make them arrive later.
        assert all(after_s > n for n, after_s in enumerate(repeats(), 1)), repeats()
        receiver.answer = lambda _: head(200)
        endpoint.patch()
        endpoint.drain()


def test_alone_refused_and_stalled_directories_hold_up_no_other(d):
    def answer(event):
        if event["directory"].startswith("stalled"):
            released.wait()
        is_refused = event["directory"].startswith("lapsed")
        return head(429, "Retry-After: 3600") if is_refused else head(200)

    lapsed, stalled = ([Directory(f"{kind}-{n}") for n in range(count)]
                       for kind, count in (("lapsed", 40), ("stalled", 15)))
    released, receiver = threading.Event(), Receiver(answer)
    with Endpoint(receiver.url, None, sync=False) as endpoint:
        for one in lapsed + stalled + [d]:
            one.user()
        wait_until(lambda: receiver.sequences(d) and endpoint.get()["failing_directories"] >= 40)
        _replace_sender()
        d.group()
        wait_until(lambda: 2 in receiver.sequences(d))
        same(endpoint.get()["failing_directories"], 40)  # No request has timed out yet.
        released.set()
        wait_until(lambda: endpoint.get()["waiting"] == 40)
        same([receiver.sequences(one) for one in lapsed], [[1]] * 40)


def test_alone_a_large_backlog_goes_in_batches_and_takes_no_memory(d):
    def peak_kib():
        return int(re.search(r"VmHWM:\s*(\d+)", (sender / "status").read_text())[1])

    sender = Path("/proc", (STACK / "node-1/sender.pid").read_text().strip())
    other, receiver, before_kib = Directory("beside-the-large"), Receiver(), peak_kib()
    with Endpoint(receiver.url, None, batch=100, paused=True, sync=False) as endpoint:
        ann = d.user()
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda n: d.patch(ann, ("replace", "title", f"{n:30000}")), range(1000)))
        other.group(*other.users(120))
        same(endpoint.patch(paused=False)["paused"], False)
        endpoint.drain()
    assert sum(post.size for post in receiver.posts) > 56 << 20
    assert 900_000 < max(post.size for post in receiver.posts) <= 1 << 20
    batches = [post.json["data"] for post in receiver.posts]
    same([len(batch) for batch in batches if batch[0]["directory"] == name_of(other)],
         [100, 100, 41])
    for one in d, other:
        assert events(one.root)[0] == [event for batch in batches for event in batch
                                       if batch[0]["directory"] == name_of(one)]
    keeps_freed_memory = b"__asan_init" in (sender / "exe").read_bytes()
    assert keeps_freed_memory or peak_kib() - before_kib < 16 << 10


def test_alone_a_hundred_endpoints_get_their_events_and_then_write_nothing(d):
    def write_without_event(number):
        answer = scim.request("PATCH", "/directories/" + name_of(d), {"customer_id": str(number)})
        return int(answer.headers["Raft-Index"])

    receiver = Receiver()
    with ExitStack() as stack:
        for _ in range(100):
            stack.enter_context(Endpoint(receiver.url, d, types=["user.created"]))
        request("POST", "/webhooks", {"url": receiver.url}, 409)
        d.users(2)
        wait_until(lambda: not any(one["waiting"] for one in request("GET", "/webhooks")))
        await_ends_of_warnings()
        before = write_without_event(1)
        time.sleep(2.5)  # Positions are saved once a second.
        same([len(receiver.posts), write_without_event(2)], [200, before + 1])
