"""An endpoint, and the server on loopback that verifies its requests and answers them."""
import base64
import hmac
import json
import socket
import threading
import time
from collections import deque
from contextlib import contextmanager, suppress
from email.message import Message
from http.server import BaseHTTPRequestHandler
from typing import Any, Callable, Iterator, NamedTuple

import model
from client import Client
from directory import Directory
from journal import check_marks, note, reporting, wait_until
from lane import Lane
from mirror import Mirror
from scim import Object

HANG_UP = 0  # in place of a status


class Post(NamedTuple):
    headers: Message
    body: bytes
    directory: str

    def is_signed(self, secret: str) -> bool:
        timestamp = self.headers["webhook-timestamp"]
        signed = f"{self.headers['webhook-id']}.{timestamp}.".encode() + self.body
        digest = hmac.digest(base64.b64decode(secret.removeprefix("whsec_")), signed, "sha256")
        return (f"v1,{base64.b64encode(digest).decode()}" in
                self.headers["webhook-signature"].split() and time.time() - int(timestamp) < 300)


class Receiver:
    """Whoever changes its endpoint or its behaviour holds `lock`, before that of any directory."""

    def __init__(self, client: Client, name: str, directories: list[Directory],
                 **settings: Any) -> None:
        self.client, self.name, self.batch = client, name, settings.get("batch", 1)
        self.owner = settings.get("directory", "")
        self.lock = threading.RLock()
        self.types = settings.get("types")
        self.has_sync = settings.get("sync", not self.types)
        self.inboxes: dict[str, deque[Object]] = {}  # also of directories that have no lane
        self.lanes: dict[str, Lane] = {}
        for d in directories:
            self.follow(d)
        self.status_for: Callable[[Post], int] = lambda _: 200
        self.refused: set[str] = set()  # the directories that `status_for` has refused
        self.accepted = 0  # events and messages of syncs
        self.reservation = socket.socket()  # It keeps the port while the receiver is away.
        self.reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.reservation.bind(("127.0.0.1", 0))
        url = f"http://127.0.0.1:{self.reservation.getsockname()[1]}/{name}"
        created = client.ask("POST", "/webhooks", {"url": url} | settings, (201,)).json
        self.path, self.secrets = f"/webhooks/{created['id']}", [created["secret"]]
        for lane in self.lanes.values():
            lane.d.catch_up()
            lane.excuse_announcements()
        self.listen()

    def inbox(self, directory: str) -> deque[Object]:
        return self.inboxes.setdefault(directory, deque())

    def follow(self, d: Directory) -> None:
        if self.owner in ("", d.name):
            kind = Mirror if self.has_sync else Lane
            self.lanes[d.name] = kind(self.name, d, self.types, self.inbox(d.name))

    def ask(self, method: str, path: str = "", *arguments: Any) -> Any:
        return self.client.ask(method, self.path + path, *arguments, owner=self.owner).json

    def listen(self) -> None:
        def serve(connection: socket.socket, address: Any) -> None:
            with reporting(), connection, suppress(ConnectionError):
                _Handler(connection, address, self)

        def accept(listener: socket.socket) -> None:
            with listener, suppress(OSError):
                while True:
                    threading.Thread(None, serve, self.name, listener.accept(), daemon=True).start()

        self.listener = socket.create_server(self.reservation.getsockname(), backlog=256)
        threading.Thread(target=accept, args=[self.listener], daemon=True).start()

    def receive(self, headers: Message, body: bytes) -> tuple[int, str]:
        """Returns the answer's status and body. A refused request must be a right one too."""
        message = json.loads(body)
        is_sync = message["type"].startswith("sync.")
        events = message["data"] if self.batch > 1 and not is_sync else [message]
        post = Post(headers, body, events[0].get("directory", ""))  # sync.directories has none.
        numbers = [one.get("sequence") for one in events]
        where = f"a webhook to receiver {self.name}"
        assert self.has_sync or not is_sync, f"{where} is a {message['type']}"
        if self.owner or post.directory:
            check_marks(body.decode(), self.owner or post.directory, where)
        assert any(map(post.is_signed, self.secrets[::-1])), f"{where} is not signed: {headers}"
        assert numbers == sorted(set(numbers)) and len(numbers) <= self.batch, \
            f"{where} has these events of {post.directory}: {numbers}"
        status = self.status_for(post)
        note(f"{status} for {post.directory} {numbers[0]} to {numbers[-1]}, {events[0]['type']}")
        if status == 200:
            for name in [post.directory] if post.directory else list(self.lanes):
                self.inbox(name).extend(events)
            self.accepted += len(events)
        else:
            self.refused.add(post.directory)
        return status, f"{post.directory} {events[0]['data'].get('resource', {}).get('userName')!a}"

    @contextmanager
    def answering(self, status_for: Callable[[Post], int]) -> Iterator[None]:
        usual, self.status_for, self.refused = self.status_for, status_for, set()
        yield
        self.status_for = usual

    @contextmanager
    def away(self) -> Iterator[None]:
        self.listener.shutdown(socket.SHUT_RDWR)
        with self.answering(lambda _: HANG_UP):
            yield
        self.listen()

    @contextmanager
    def paused(self) -> Iterator[None]:
        self.ask("PATCH", "", {"paused": True})
        yield
        self.ask("PATCH", "", {"paused": False})

    def await_events(self, d: Directory) -> None:
        """Waits for the events up to now. It fails at once if the server calls them delivered."""
        lane, last = self.lanes[d.name], d.last

        def missing() -> list[int]:
            with d.lock:
                lane.check()
                return sorted(one for one in lane.owed if one <= last)[:10]

        def have_come() -> bool:
            if missing() and self.ask("GET")["waiting"] > 0:
                return False
            assert not missing(), f"{lane.name}: nothing waits, but {missing()} did not come"
            return True

        wait_until(have_come, lambda: f"events {missing()} of {lane.name}: {self.ask('GET')}")
        if self.has_sync:
            wait_until(lambda: self.is_synced(d),
                       lambda: f"a sync of {lane.name}: {self.ask('GET')}")

    def is_synced(self, d: Directory) -> bool:
        lane = self.lanes[d.name]
        with d.lock:
            is_idle = lane.rows != d.rows and self.is_idle()
            lane.check()
            if is_idle:
                model.check_rows(lane.rows, d.rows, f"{lane.name}, with nothing left to send")
            return lane.rows == d.rows and not lane.confirmed

    def is_idle(self) -> bool:
        return not any(map(self.ask("GET").get, ("waiting", "failing", "syncing")))

    def drain(self) -> None:
        wait_until(self.is_idle,
                   lambda: f"an empty backlog of receiver {self.name}: {self.ask('GET')}")
        for lane in self.lanes.values():
            self.await_events(lane.d)


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Receiver

    def do_POST(self) -> None:
        size = int(self.headers["Content-Length"] or 0)
        body = self.rfile.read(size)
        is_whole = 0 < size == len(body)  # The sender may have been killed.
        status, text = self.server.receive(self.headers, body) if is_whole else (HANG_UP, "")
        if status == HANG_UP:
            raise ConnectionAbortedError
        retry = "Retry-After: 3600\r\n" if status == 429 else ""
        self.wfile.write(
            f"HTTP/1.1 {status} X\r\n{retry}Content-Length: {len(text)}\r\n\r\n{text}".encode())
