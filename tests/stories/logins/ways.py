"""The three ways in which an application hears of a directory's changes."""
import json
from collections import Counter, defaultdict
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import groupby
from random import Random
from threading import Event, Thread
from typing import Any, Iterator

from world import World, wait_until

from .application import Application

WAYS = ("endpoint", "job", "late")
HOLD_S = 10  # The sender would repeat a webhook that has no answer after 15 seconds.


class Way:
    #: If true, the job brings the events, and so each delivery is also a comparison.
    is_by_job = True

    def __init__(self, app: Application) -> None:
        self.app = app

    def begin(self, rng: Random, log: list[str], counts: Counter) -> None:
        self.rng, self.log, self.counts = rng, log, counts

    def tell(self, org: str, events: list[dict]) -> None:
        """Makes the application apply these events, which are the directory's newest."""
        raise NotImplementedError

    def end(self) -> None:
        """Drops what the story has not delivered."""


class Endpoint(Way):
    """The story itself posts the events."""
    is_by_job = False

    def tell(self, org: str, events: list[dict]) -> None:
        self.app.receive(events)


class JobAlone(Way):
    """Rollcall has no endpoint, and the application has no secret."""

    def tell(self, org: str, events: list[dict]) -> None:
        self.app("catch_up", org)


class Mailbox(ThreadingHTTPServer):
    """Keeps what the node's sender posts. It can hold back its answer to a sync's page."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.messages: dict[str, list[dict]] = defaultdict(list)  # by directory
        self.sequences: Counter = Counter()  # of each directory's last message
        self.is_holding, self.may_answer, self.is_synced = Event(), Event(), Event()
        self.may_answer.set()
        self.is_synced.set()


class _Handler(BaseHTTPRequestHandler):
    server: Mailbox

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        for message in body["data"] if body["type"] == "batch" else [body]:
            if org := message.get("directory"):
                self.server.messages[org].append(message)
                self.server.sequences[org] = message["sequence"]
        if body["type"] == "sync.finished":
            self.server.is_synced.set()
        if body["type"] == "sync.page" and not self.server.may_answer.is_set():
            self.server.is_holding.set()
            self.server.may_answer.wait(HOLD_S)
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_: Any) -> None:
        pass


class LateEndpoint(Way):
    """A real endpoint's messages arrive in order, but before, during or long after the job's runs.

    Staff often request a sync. Its page waits for the story's next step, so the sync ends at a
    later event than its page shows.
    """

    def __init__(self, app: Application, world: World, mailbox: Mailbox) -> None:
        super().__init__(app)
        self.world, self.mailbox = world, mailbox
        endpoint = {"url": f"http://127.0.0.1:{mailbox.server_port}", "sync": True, "batch": 100}
        self.path = f"/webhooks/{world.api('POST', '/webhooks', endpoint)['id']}"

    def tell(self, org: str, events: list[dict]) -> None:
        was_syncing = not self.mailbox.is_synced.is_set()
        self._finish_sync()
        newest = max((event["sequence"] for event in events), default=0)
        wait_until(lambda: self.mailbox.sequences[org] >= newest, "the sender")
        if was_syncing and self.rng.random() < .6:
            self._overtake_sync(org)
            return
        if self.rng.random() < .2:
            self._deliver_some(org)
        if self.rng.random() < .25 and not self.app.is_timer_running:
            self._interrupt_job(org)
        else:
            self.app("catch_up", org)
        if self.rng.random() < .6:
            self._deliver_some(org)
        if self.rng.random() < .2:
            self._begin_sync(org)

    def end(self) -> None:
        self._finish_sync()
        self.mailbox.messages.clear()

    def _finish_sync(self) -> None:
        self.mailbox.may_answer.set()
        wait_until(self.mailbox.is_synced.is_set, "the sync's end")

    def _begin_sync(self, org: str) -> None:
        self.log.append("  a sync begins")
        self.counts["syncs"] += 1
        self.mailbox.is_holding.clear()
        self.mailbox.may_answer.clear()
        self.mailbox.is_synced.clear()
        self.world.api("POST", f"{self.path}/sync", {"directory": org})
        wait_until(self.mailbox.is_holding.is_set, "the sync's page")

    def _overtake_sync(self, org: str) -> None:
        """The job applies a later event than the page shows, and then the whole sync arrives."""
        self.app("catch_up", org)
        self._deliver(org, len(self.mailbox.messages[org]))

    def _interrupt_job(self, org: str) -> None:
        self.log.append("  a slow job begins")
        while self.app.advance_timer(org):
            # A webhook would wait for the job's lock.
            if self.rng.random() < .3 and not self.app.has_open_transaction():
                self.counts["webhooks_during_job"] += self._deliver_some(org, limit=2)
        self.log.append("  the slow job ends")

    def _deliver_some(self, org: str, limit: int = 100) -> bool:
        count = self.rng.randint(0, min(limit, len(self.mailbox.messages[org])))
        self._deliver(org, count)
        return bool(count)

    def _deliver(self, org: str, count: int) -> None:
        due = [self.mailbox.messages[org].pop(0) for _ in range(count)]
        for is_sync, group in groupby(due, lambda one: one["type"].startswith("sync.")):
            for batch in [[one] for one in group] if is_sync else [list(group)]:
                names = (f"{one['type']}:{one['sequence']}" for one in batch)
                self.log.append(" ".join(["  late webhook", *names]))
                self.app.receive(batch)


@contextmanager
def following(name: str, world: World, app: Application) -> Iterator[Way]:
    if name != "late":
        yield Endpoint(app) if name == "endpoint" else JobAlone(app)
        return
    with Mailbox() as mailbox:
        Thread(target=mailbox.serve_forever, args=[.02], daemon=True).start()
        try:
            yield LateEndpoint(app, world, mailbox)
        finally:
            mailbox.may_answer.set()
            mailbox.shutdown()
