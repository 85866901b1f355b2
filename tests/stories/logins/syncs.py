"""The stories read events from the feed, but only the node's sender makes a sync's messages."""
import json
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Thread
from typing import Any, Iterator

from world import World, wait_until

KINDS = ("sync.page", "sync.finished")


class Recorder(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        messages = body["data"] if body["type"] == "batch" else [body]
        self.server.messages.extend(one for one in messages if one["type"] in KINDS)
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_: Any) -> None:
        pass


@contextmanager
def recording_syncs(world: World, org: str) -> Iterator[list[dict]]:
    """Yields a list, which afterwards has the messages of the syncs requested meanwhile."""
    with HTTPServer(("127.0.0.1", 0), Recorder) as server:
        server.messages = []
        Thread(target=server.serve_forever, args=[.02], daemon=True).start()
        endpoint = {"url": f"http://127.0.0.1:{server.server_port}", "directory": org,
                    "sync": True, "batch": 100}
        path = f"/webhooks/{world.api('POST', '/webhooks', endpoint)['id']}"

        def is_idle() -> bool:
            return not any(map(world.api("GET", path).get, ("syncing", "waiting")))

        try:
            wait_until(is_idle, "the end of the endpoint's first sync")
            server.messages.clear()
            yield server.messages
            wait_until(is_idle, "the end of the requested sync")
        finally:
            world.api("DELETE", path)
            server.shutdown()
