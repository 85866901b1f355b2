"""A customer who sends files. tests/sources/file_story.py judges the answers and the directory.

This class adds what the fleet asks of every directory: its events must lead to its lists, its
warnings must be announced, and no answer may have a text of another customer.
"""
import random
import threading
from urllib.parse import urlencode

import announcements
import model
from audit import ledger
from client import Client
from file_judge import children
from file_story import Story
from journal import PATIENCE_S, check_marks, note, wait_until
from scim import Object
from stack import Stack
from web import BROKEN, Answer, bearer, send


class Uploader(Story):
    """Whoever uses it holds `lock`."""

    def __init__(self, stack: Stack, number: int, seed: int) -> None:
        self.stack, self.client, self.lock = stack, Client(stack.port), threading.RLock()
        self.name = f"firm-{number}x"
        self.root = f"/directories/{self.name}"
        self.rows: model.Rows = {}  # as the events tell them
        self.cursor, self.last = "", 0
        self.announced = announcements.Announcements(self.name, self.follow_events)
        self.client.ask("POST", "/directories", {"name": self.name, "match": "externalId"}, (201,))
        self.token = self.client.ask("POST", "/tokens", {
            "name": self.name, "role": "write", "directory": self.name}, (201,)).json["token"]
        super().__init__(self.name, random.Random(f"{seed} {number}"))

    def get(self, path: str) -> Object:
        """Only the vendor may read the directory itself."""
        return self.client.ask("GET", self.root + path, None, (200, 404), owner=self.name,
                               token=self.token if path else "").json

    def write(self, method: str, path: str, body: Object) -> None:
        is_approval = path == "/source/run"  # Only the vendor may send it.
        self.client.ask(method, self.root + path, body, (200, 202, 204), owner=self.name,
                        token="" if is_approval else self.token)
        if is_approval:
            ledger.acknowledged[object()] = "source.approved", self.name

    def upload(self, route: str, query: dict[str, str], token: str = "") -> Answer:
        path = f"{self.root}/source/{route}" + (f"?{urlencode(query)}" if query else "")
        answer = send(self.stack.port, "POST" if route == "preview" else "PUT", path, self.file,
                      bearer(token or self.token) | {"Content-Type": "text/csv"}, PATIENCE_S)
        note(f"{answer.status} {path} {self.damage} {answer.body[:200]}")
        check_marks(answer.body.decode(), self.name, path)
        return answer

    def upload_without_faults(self, query: dict[str, str]) -> Answer:
        with self.stack.faulting:
            self.get("/source")  # An earlier fault may have closed this thread's connection.
            return self.upload("file", query)

    def refusal(self, route: str, token: str = "") -> Answer:
        """Sends a file that must start no run, until the cluster has decided."""
        def attempt() -> Answer | None:
            try:
                answer = self.upload(route, {}, token)
            except BROKEN:
                return None
            is_busy = answer.status == 429 and (answer.json or {}).get("reason") != "frozen"
            return None if answer.status >= 500 or is_busy else answer

        return wait_until(attempt, f"the refusal of a file for {self.name}")

    def await_children(self) -> None:
        wait_until(lambda: not children(self.stack.folder, self.name), f"the child of {self.name}")

    def send_first_file(self) -> None:
        with self.explaining():
            self.prepare_any()
            self.send()
        self.follow_events()

    def follow_events(self) -> None:
        told, self.cursor = self.client.follow(f"{self.root}/events?limit=1000", self.cursor,
                                               owner=self.name)
        for message in told:
            event, self.last = model.event_of(message), message["sequence"]
            if event.warning:
                self.announced.take(message)
            else:
                assert event.key and event.type != "user.deleted", f"no file causes {message}"
                assert event.type != "user.created" or event.value["active"], message
                model.apply(self.rows, {event.key: event.value})

    def warnings(self) -> dict[str, Object]:
        return self.announced.see(self.get("")["warnings"])

    def check(self) -> None:
        self.follow_events()
        listed = model.rows_of_lists(lambda path: self.get("/scim/v2" + path))
        model.check_rows(listed, self.rows, f"the lists of {self.name}")
        assert self.observe() == self.state, f"{self.name} has changed without a file"
        self.announced.await_agreement(self.warnings)

    def await_restore(self, rows: model.Rows, announced: list[announcements.State]) -> None:
        """The source waits for the vendor, and is then overdue until a file arrives."""
        def new_events() -> list[Object]:
            told, self.cursor = self.client.follow(self.root + announcements.AFTER_RESTORE)
            return [one for one in told if one["sequence"] > self.last]

        restored, *later = wait_until(new_events, f"directory.restored of {self.name}")
        assert restored["type"] == "directory.restored", restored
        self.rows, self.last = rows, [restored, *later][-1]["sequence"]
        self.announced.begin_with(announced)
        for message in later:
            self.announced.take(message)
        self.state = self.observe()
        refusal = self.refusal("file")
        assert (refusal.status, refusal.json["reason"]) == (409, "not_run"), refusal
        self.client.ask("POST", f"{self.root}/source/run", {}, (202,))
        assert "source" in self.warnings(), f"{self.name} awaits no file: {self.get('/source')}"
        with self.explaining():
            self.prepare(is_attended=False, is_damaged=False)
            self.send()
        self.follow_events()
