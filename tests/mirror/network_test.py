"""All three mirrors treat proxies, authorities, connections and refused announcements alike."""
import json
import re
import select
import socket
import ssl
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit

import pytest

from customer import Customer
from harness import STACK, issue
from job import MIRROR, ROOT, Job, Refused, raises
from scim import request, same
from server import api
from shop import pairs
from web import CLOSE

pytestmark = [
    pytest.mark.group("mirror/network_in_{language}"),
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language, database", pairs(["go", "ruby", "php"], ["postgresql"]),
                            scope="module"),
]
# Go and Ruby use no proxy for 127.0.0.1. This address reaches loopback too, and needs no DNS.
HOST = "0.0.0.0"
PROXY_VARIABLES = ["http_proxy", "https_proxy", "all_proxy", "no_proxy"]


class Relay(ThreadingHTTPServer):
    """A reverse and forward proxy before the test's cluster, which records what it gets."""

    def __init__(self, scheme: str) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"{scheme}://{HOST}:{self.server_port}"
        self.connections = 0
        self.agents: list[str] = []
        self.drops_first = False
        if scheme == "https":
            issue("authority")
            issue("relay", f"IP:{HOST}", "authority")
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(STACK / "relay.pem", STACK / "relay.key")
            self.socket = context.wrap_socket(self.socket, server_side=True)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Relay

    def handle(self) -> None:
        self.server.connections += 1
        with suppress(OSError):
            super().handle()

    def do_GET(self) -> None:
        self.server.agents.append(self.headers["User-Agent"])
        path = urlsplit(self.path)._replace(scheme="", netloc="").geturl()
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        bearer = {"Authorization": self.headers["Authorization"]}
        answer = request(self.command, path, json.loads(body or "null"), headers=bearer | CLOSE)
        self.send_response(answer.status)
        self.send_header("Content-Length", str(len(answer.body)))
        self.end_headers()
        self.wfile.write(answer.body)
        if self.server.drops_first and self.server.connections == 1:
            # Close only when the next request arrives, so that the client cannot notice it earlier.
            self.rfile.readline()
            self.close_connection = True

    do_PUT = do_GET

    def do_CONNECT(self) -> None:
        self.close_connection = True
        with socket.create_connection(("127.0.0.1", int(self.path.rpartition(":")[2]))) as target:
            self.send_response(200)
            self.end_headers()
            peers = {self.connection: target, target: self.connection}
            while True:
                ready = select.select(list(peers), [], [])[0][0]
                if not (data := ready.recv(65536)):
                    return
                peers[ready].sendall(data)


@contextmanager
def relay(scheme: str = "http") -> Iterator[Relay]:
    with Relay(scheme) as server:
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        try:
            yield server
        finally:
            server.shutdown()


def removes_ann(c: Customer, front: Relay, **variables: str) -> None:
    """Starts a new job, whose only proxies are those of `variables`."""
    usual = c.jobs[0]
    unset = [f"--unset={name}" for one in PROXY_VARIABLES for name in (one, one.upper())]
    command = ["env", *unset, *map("=".join, variables.items()), *usual.command]
    with closing(Job(command, usual.log, front.url, usual.defaults["token"])) as job:
        job.call("catch_up", c.org)
    same(list(c.members()), ["owner"])


def trust() -> dict[str, str]:
    return {"SSL_CERT_FILE": str(STACK / "authority.pem")}


@pytest.fixture
def left(c: Customer) -> Customer:
    """A customer whose member Ann has left since the last run."""
    c.begin("ann")
    c.leave("ann")
    return c


def test_each_request_names_the_language_and_version(left: Customer, language: str) -> None:
    [version] = re.findall(r'const Version = "(.*)"', (ROOT / MIRROR / "rollcall.go").read_text())
    with relay() as front:
        removes_ann(left, front)
    assert set(front.agents) == {f"rollcall-mirror-{language}/{version}"}


def test_a_run_uses_one_connection(left: Customer) -> None:
    with relay() as front:
        removes_ann(left, front)
    same(front.connections, 1)


def test_a_connection_that_was_closed_without_notice_is_replaced(left: Customer) -> None:
    with relay() as front:
        front.drops_first = True
        removes_ann(left, front)


def test_a_private_authority_is_trusted_only_with_ssl_cert_file(left: Customer) -> None:
    with relay("https") as front:
        with raises(Refused, "certificate"):
            removes_ann(left, front)
        same(front.agents, [])
        removes_ann(left, front, **trust())


def uses_proxy(c: Customer, scheme: str, variable: str, **others: str) -> bool:
    with relay(scheme) as front, relay() as proxy:
        removes_ann(c, front, **{variable: proxy.url}, **trust(), **others)
    return proxy.connections > 0


def test_https_obeys_only_https_proxy(left: Customer) -> None:
    assert uses_proxy(left, "https", "https_proxy")
    assert uses_proxy(left, "https", "HTTPS_PROXY")
    assert not uses_proxy(left, "https", "http_proxy")
    assert not uses_proxy(left, "https", "https_proxy", no_proxy=HOST)


def test_http_obeys_only_http_proxy(left: Customer) -> None:
    assert uses_proxy(left, "http", "http_proxy")
    assert not uses_proxy(left, "http", "https_proxy")


def announces_later(c: Customer, refusing: dict, accepting: dict) -> None:
    c.invite("ann")
    c.invite("bob")
    c.connect()
    api("PATCH", c.root, refusing)
    c.ends_with("ann", "bob")
    c.reports(unmanaged=["ann", "bob"])
    same([c.status["state"], c.unassigned()], ["rehearsal", []])
    api("PATCH", c.root, accepting)
    c.run()
    same(c.unassigned(), ["ann", "bob"])


def test_a_frozen_directory_only_delays_announcements(c: Customer) -> None:
    announces_later(c, {"frozen": True}, {"frozen": False})


def test_a_full_directory_only_delays_announcements(c: Customer) -> None:
    announces_later(c, {"quota_bytes": 1}, {"quota_bytes": None})
