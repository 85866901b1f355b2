"""Lets the node's own sender deliver a customer's webhooks to an application of rig.py."""
import json
import time
from http.server import BaseHTTPRequestHandler
from typing import NamedTuple

from rig import Application, Failed, cleanup, serve
from scim import request
from waiting import wait_until
from web import CLOSE

BATCH = 100


class Delivery(NamedTuple):
    messages: list[dict]
    seconds: float


class Endpoint:
    """Starts `app` with these options, and returns after the first sync.

    With `is_bound=False` it gets all directories, as it must to follow one that is created anew.

    `before(messages)` runs when a request has arrived, and before the application gets it.
    """

    def __init__(self, customer, is_bound=True, **options) -> None:
        self.app = None
        self.before = lambda messages: None
        self.deliveries: list[Delivery] = []
        self.errors: list[Failed] = []
        deliver = self._deliver

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"])).decode()
                status = deliver(body, dict(self.headers))
                self.wfile.write(f"HTTP/1.0 {status} X\r\nContent-Length: 0\r\n\r\n".encode())

        settings = {"url": serve(Handler), "sync": True, "batch": BATCH}
        if is_bound:
            settings["directory"] = customer.name
        created = request("POST", "/webhooks", settings, CLOSE).json
        self.path = f"/webhooks/{created['id']}"
        cleanup.callback(request, "DELETE", self.path, headers=CLOSE)
        self.app = Application(secret=created["secret"], **options)
        self.wait_for("sync.finished")

    def wait_for(self, kind: str, user: str | None = None) -> int:
        """Returns the number of requests up to and including the first with such a message."""
        def matches(message: dict) -> bool:
            return message["type"] == kind and (not user or message["data"]["user"]["id"] == user)

        def find() -> int | None:
            assert not self.errors, self.errors
            numbered = enumerate(self.deliveries, 1)
            return next((n for n, one in numbered if any(map(matches, one.messages))), None)

        # The time limit holds for each request, however long the backlog is.
        while not (number := find()):
            delivered = len(self.deliveries)
            wait_until(lambda: len(self.deliveries) > delivered or find())
        return number

    def _deliver(self, body: str, headers: dict[str, str]) -> int:
        app = wait_until(lambda: self.app)
        webhook = json.loads(body)
        messages = webhook["data"] if webhook["type"] == "batch" else [webhook]
        self.before(messages)
        start = time.monotonic()
        try:
            app.call("receive", body, headers)
        except Failed as error:
            self.errors.append(error)
            return 500
        self.deliveries.append(Delivery(messages, time.monotonic() - start))
        return 200
