"""A proxy before the test's cluster, and a run of the job through it."""
import json
import select
import socket
import ssl
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit

from customer import Customer
from harness import STACK, issue
from job import Job
from scim import request, same
from web import CLOSE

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
    # To Java, HOST means the address of the machine's name, and not loopback.
    url = front.url.replace(HOST, "127.0.0.1") if usual.is_java else front.url
    with closing(Job(command, usual.log, url, usual.defaults["token"])) as job:
        job.call("catch_up", c.org)
    same(list(c.members()), ["owner"])
