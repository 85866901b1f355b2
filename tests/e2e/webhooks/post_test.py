"""The sender's connections, what it reads in an answer's head, and whom it trusts."""
import base64
import itertools
import os
import shutil
import ssl
import subprocess
import threading
import time
from contextlib import contextmanager
from datetime import datetime
from email.utils import formatdate

import pytest

from harness import issue, kill
from needs import NEEDS, is_met
from scim import Directory, await_ends_of_warnings, same
from waiting import wait_until
from webhooks import STACK, Endpoint, Receiver, head

SENDER = [os.environ["ROLLCALL_BIN"] + "/rollcall-sender",
          "--node", STACK / "node-1/raft.sock", "--networks", "127.0.0.1"]


@pytest.fixture(scope="module", autouse=True)
def certificates_and_no_sender(cluster):
    for name in "abcd":
        issue(f"{name}-ca")
        issue(name, "IP:127.0.0.1", f"{name}-ca")
    kill("sender")  # The cases start their own senders.


@contextmanager
def _sender(*options, within=()):
    with open(STACK / "node-1/log/sender.log", "a") as log:
        with subprocess.Popen([*within, *SENDER, *options], stderr=log) as process:
            try:
                yield
            finally:
                process.terminate()


def _test(d, url):
    with Endpoint(url, d, sync=False) as endpoint:
        return endpoint.test()


def _is_trusted(d, name):
    result = _test(d, Receiver(tls=STACK / name).url)
    assert result.get("status") == 200 or "certificate" in result["error"], result
    return result.get("status") == 200


def test_alone_dead_connections_cost_one_timeout(d):
    def answer(_):
        if not dead:
            together.wait()
        elif receiver.posts[-1].port in dead:
            threading.Event().wait()
        return head(200)

    dead, together, receiver = set(), threading.Barrier(4), Receiver(answer)
    many = [Directory(f"kept-{number}") for number in range(4)]
    with _sender(), Endpoint(receiver.url, None, sync=False) as endpoint:
        for one in many:
            one.user()
        endpoint.drain()
        dead.update(post.port for post in receiver.posts)
        d.users(10)
        for count in range(6, 16):
            assert receiver.got(count)[count - 1].port not in dead
        assert receiver.posts[4].port in dead
        assert any(a.port == b.port for a, b in itertools.pairwise(receiver.posts[5:]))


def test_alone_a_redirect_shows_its_location(d):
    cases = ((301, "location:\t/hook/ ", "Location: /hook/\nmoved"),
             (308, "Location: /" + "a" * 999, "Location: /" + "a" * 245),
             (302, "Content-Location: /a", "moved"), (201, "Location: /a", "moved"))
    with _sender():
        for status, line, shown in cases:
            same(_test(d, Receiver(lambda _: head(status, line, body=b"moved")).url)["answer"],
                 shown)
        with Endpoint(Receiver(lambda _: head(307, "Location: /b")).url, d, sync=False) as endpoint:
            d.user()
            same(endpoint.failure()["answer"], "Location: /b\n")


def test_alone_retry_after_holds_up_to_a_day(d):
    cases = {"72000": 20, formatdate(time.time() + 36000, usegmt=True): 10, "9" * 30: 24,
             "20200101": 24, "3600.5": 1, "-3600": 0, "soon": 0, formatdate(1, usegmt=True): 0}
    endpoints = [Endpoint(Receiver(lambda _, v=value: head(429, "retry-after: " + v)).url, d,
                          sync=False) for value in cases]
    d.user()
    with _sender():
        tries = [datetime.fromisoformat(one.failure()["next_try"]) for one in endpoints]
    for one in endpoints:
        one.__exit__()
    same([round((at.timestamp() - time.time()) / 3600) for at in tries], list(cases.values()))


def test_alone_a_bundle_counts_beside_links_and_the_setting(d):
    if not is_met("mounts"):  # The mark would put more than the sender into a namespace.
        pytest.skip(NEEDS["mounts"].reason)
    folder, own = STACK / "certs", STACK / "own.pem"
    folder.mkdir()
    shutil.copy(STACK / "a-ca.pem", folder)
    subprocess.run(["openssl", "rehash", folder], check=True)
    shutil.copy(STACK / "b-ca.pem", folder / "ca-certificates.crt")
    shutil.copy(STACK / "c-ca.pem", own)
    within = ["unshare", "-m" if os.getuid() == 0 else "-rm", "sh", "-c",
              'mount --bind "$0" /etc/ssl/certs && exec "$@"', folder]
    with _sender("--ca", own, within=within):
        same([_is_trusted(d, name) for name in "abcd"], [True, True, True, False])
        shutil.copy(STACK / "d.pem", own)  # A certificate that is no root counts too.
        (folder / "a-ca.pem").unlink()
        same([_is_trusted(d, name) for name in "abcd"], [False, True, False, True])


def test_alone_a_proxy_with_tls_is_trusted_by_the_setting(d):
    proxy, target = Receiver(tls=STACK / "a"), Receiver()
    url = f"https://relay:walnut%2342@127.0.0.1:{proxy.server_port}"
    with _sender("--proxy", url):
        assert "certificate" in _test(d, target.url)["error"]
    with _sender("--proxy", url, "--ca", STACK / "a-ca.pem"):
        same(_test(d, target.url).get("status"), 200)
    assert base64.b64decode(proxy.posts[0].headers["Proxy-Authorization"][6:]) == b"relay:walnut#42"
    assert not target.posts


def test_alone_a_tunnel_that_fails_counts_against_no_event(d):
    def connect(handler):
        handler.wfile.write(answers.pop() if answers else b"")
        handler.close_connection = True

    proxy, answers = Receiver(), [b"", *head(200), *head(503)]
    proxy.RequestHandlerClass = type("Proxy", (proxy.RequestHandlerClass,), {"do_CONNECT": connect})
    with Endpoint(Receiver(tls=STACK / "a").url, d, batch=8, sync=False) as endpoint:
        d.users(8)
        with _sender("--proxy", f"127.0.0.1:{proxy.server_port}"):
            wait_until(lambda: not answers)
            same(endpoint.failure().get("through"), 8)  # The batch was not halved.


def test_alone_stalled_pages_take_half_of_the_requests():
    released, many = threading.Event(), [Directory(f"syncing-{n}") for n in range(4)]
    receiver = Receiver(lambda body: ("id" in body or released.wait()) and head(200))
    await_ends_of_warnings()
    with _sender("--requests", "4"), Endpoint(receiver.url, None, sync=True) as endpoint:
        receiver.got(2)
        many[-1].user()
        same(receiver.got(3)[2].json["type"], "user.created")
        released.set()
        wait_until(lambda: endpoint.get()["syncing"] == 0)


def test_alone_the_password_of_a_proxy_is_never_shown(d):
    receiver = Receiver()
    host = f"127.0.0.1:{receiver.server_port}"
    for rest in (f"relay:walnut#42@{host}", f"relay:{'walnut' * 200}@{host}", f"{host}#walnut@a",
                 "relay:walnut@a%0ab"):  # Only libcurl refuses the last host.
        with _sender("--proxy", "http://" + rest):
            error = _test(d, receiver.url)["error"]
            assert "ROLLCALL_WEBHOOK_PROXY" in error and "walnut" not in error, error
    assert not receiver.posts
    ended = subprocess.run([*SENDER, "--proxy", f"http://relay:walnut#42@{host}",
                            "--public-url", "none"], capture_output=True, timeout=10)
    assert b"PROXY" in ended.stderr and b"walnut" not in ended.stderr


def test_alone_the_check_of_the_settings_warns_of_all_but_pem():
    pem = (STACK / "a-ca.pem").read_text()
    for text, is_good in ((f"# ours\n{pem}{pem}".encode(), True), (b"", False),
                          (ssl.PEM_cert_to_DER_cert(pem), False), (pem[:200].encode(), False),
                          ((STACK / "a.key").read_bytes(), False)):
        (STACK / "checked").write_bytes(text)
        (STACK / "conf").write_text(f"ROLLCALL_WEBHOOK_CA={STACK}/checked\n")
        ended = subprocess.run([os.path.dirname(SENDER[0]) + "/rollcallctl", "setup", "--check",
                                "--config", STACK / "conf"], capture_output=True)
        same([ended.returncode, b"in PEM" not in ended.stderr], [0, is_good])
