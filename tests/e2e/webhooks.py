"""Receivers on loopback and endpoints, for the tests of webhooks."""
import json
import os
import socket
import ssl
import threading
import time
from contextlib import suppress
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Callable, Iterable, NamedTuple

import scim
from scim import Directory, Object, same, without_warnings
from waiting import wait_until

STACK = Path(os.environ["D"])
ROOT = os.environ["ROOT"]
_receivers: list["Receiver"] = []


def request(method: str, path: str, body: Any = None, status: int = 200) -> Any:
    answer = scim.request(method, path, body)
    assert answer.status == status, f"{method} {path}: {answer.status} {answer.json}"
    return answer.json


def name_of(d: Directory) -> str:
    return d.root.rpartition("/")[2]


def reserve_port() -> socket.socket:
    """Returns a socket whose port refuses connections until another listens on it."""
    reserved = socket.socket()
    reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reserved.bind(("127.0.0.1", 0))
    return reserved


def head(status: int, *lines: str, body: bytes = b"") -> list[bytes]:
    lines += (f"Content-Length: {len(body)}",)
    return ["\r\n".join((f"HTTP/1.1 {status} X", *lines, "", "")).encode() + body]


class Post(NamedTuple):
    time: float
    port: int  # of the sender's side
    headers: Message
    size: int
    json: Any


class Receiver(ThreadingHTTPServer):
    """Keeps all requests. `answer` gives the bytes to send; without any, it hangs up."""
    request_queue_size = 256

    def __init__(self, answer: Callable[[Any], Iterable[bytes]] = lambda _: head(200),
                 tls: Path | None = None, host: str = "127.0.0.1") -> None:
        super().__init__((host, 0), _Handler)
        self.answer = answer
        self.posts: list[Post] = []
        self.url = f"http{'s' if tls else ''}://{host}:{self.server_port}/hook"
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(tls.with_suffix(".pem"), tls.with_suffix(".key"))
            self.socket = context.wrap_socket(self.socket, True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, daemon=True).start()
        _receivers.append(self)

    def handle_error(self, *_: Any) -> None:
        """The sender hangs up on bad receivers."""

    def got(self, count: int) -> list[Post]:
        wait_until(lambda: len(self.posts) >= count)
        return self.posts[:]

    def sequences(self, d: Directory) -> list[int]:
        found = without_warnings([post.json for post in self.posts[:]])
        return [event["sequence"] for event in found if event.get("directory") == name_of(d)]


def close_receivers() -> None:
    while _receivers:
        receiver = _receivers.pop()
        with suppress(OSError):  # The test may have closed it.
            receiver.socket.shutdown(socket.SHUT_RDWR)  # This wakes its thread at once.
        receiver.shutdown()
        receiver.server_close()


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Receiver

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        post = Post(time.monotonic(), self.client_address[1], self.headers, len(body),
                    json.loads(body))
        self.server.posts.append(post)
        self.close_connection = True
        for part in self.server.answer(post.json):
            self.wfile.write(part)
            self.close_connection = False


class Endpoint:
    """An endpoint for one directory or for all. A `with` deletes it at its end."""

    def __init__(self, url: str, d: Directory | None, **settings: Any) -> None:
        body = {"url": url, "directory": d and name_of(d)} | settings
        created = request("POST", "/webhooks", body, 201)
        self.path, self.secret = f"/webhooks/{created['id']}", created["secret"]

    def __enter__(self) -> "Endpoint":
        return self

    def __exit__(self, *_: Any) -> None:
        request("DELETE", self.path, status=204)

    def get(self) -> Object:
        return request("GET", self.path)

    def patch(self, **settings: Any) -> Object:
        return request("PATCH", self.path, settings)

    def seek(self, d: Directory, sequence: int) -> None:
        request("POST", self.path + "/seek", {"directory": name_of(d), "sequence": sequence}, 204)

    def test(self) -> Object:
        request("POST", self.path + "/test", status=202)
        return wait_until(lambda: self.get().get("last_test"))

    def failure(self) -> Object:
        return wait_until(lambda: self.get()["failing"])[0]

    def drain(self) -> None:
        wait_until(lambda: self.get()["waiting"] == 0)
        same(self.get()["failing"], [])
