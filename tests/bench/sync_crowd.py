#!/usr/bin/env -S python3 -B
"""sync_crowd.py PORT TOKEN DIRECTORIES slow|refused: times deactivations during a whole sync.

The receiver takes events at once. The first deactivation is in the directory of the latest page."""
import http.client
import json
import queue
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

port, token, count = int(sys.argv[1]), sys.argv[2], int(sys.argv[3])
is_slow = sys.argv[4] == "slow"
client = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
pages: queue.Queue[str] = queue.Queue()
events: queue.Queue[str] = queue.Queue()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        is_page = message["type"].startswith("sync.")
        if message["type"] == "user.deactivated":
            events.put(message["directory"])
        elif is_page and message["directory"] in users:
            pages.put(message["directory"])
        time.sleep(0.25 if is_page and is_slow else 0)
        status = 400 if is_page and not is_slow else 200
        self.wfile.write(b"HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n" % status)


class Server(ThreadingHTTPServer):
    request_queue_size = 256

    def handle_error(self, *_: Any) -> None:
        """The sender hangs up when the endpoint is deleted."""


def ask(method: str, path: str, body: Any = None, may_exist: bool = False) -> Any:
    headers = {"Authorization": f"Bearer {token}"} if "/scim/" in path else {}
    client.request(method, path, body and json.dumps(body),
                   {"Content-Type": "application/json"} | headers)
    response = client.getresponse()
    text = response.read()
    assert response.status < 300 or (may_exist and response.status == 409), text
    return text and json.loads(text)


def add_user(name: str) -> str:
    path = f"/directories/{name}/scim/v2/Users"
    ask("POST", "/directories", {"name": name}, may_exist=True)
    user = ask("POST", path, {"schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"],
                              "userName": f"u{time.time_ns()}", "active": True})
    return f"{path}/{user['id']}"


def deactivate(name: str) -> float:
    """Returns the milliseconds from the request to the arrival of its event."""
    began = time.monotonic()
    ask("PATCH", users[name],
        {"schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"],
         "Operations": [{"op": "replace", "path": "active", "value": False}]})
    assert events.get(timeout=120) == name
    return (time.monotonic() - began) * 1000


users = {f"crowd-{number}": add_user(f"crowd-{number}") for number in range(count)}
server = Server(("127.0.0.1", 0), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
endpoint = ask("POST", "/webhooks",
               {"url": f"http://127.0.0.1:{server.server_port}/", "sync": True})
try:
    latest = [pages.get(timeout=60) for _ in range(10 if is_slow else count)][-1]
    others = [name for name in users if name != latest][::count // 10][:9]
    longest = max(map(deactivate, [latest, *others]))
    assert ask("GET", f"/webhooks/{endpoint['id']}")["syncing"] > 0, "the sync had ended"
finally:
    ask("DELETE", f"/webhooks/{endpoint['id']}")
print(f"ms={longest:.0f}")
