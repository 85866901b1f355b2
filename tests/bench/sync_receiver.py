#!/usr/bin/env -S python3 -B
"""sync_receiver.py PORT TOKEN DIRECTORY USERS DEACTIVATIONS: times the sync of a new endpoint.

Each deactivation is written while a page awaits its answer. That page counts among those that the
deactivation waits for."""
import http.client
import json
import socket
import sys
import time
from typing import Any, Iterator

port, token, directory = int(sys.argv[1]), sys.argv[2], sys.argv[3]
users, deactivations = int(sys.argv[4]), int(sys.argv[5])
socket.setdefaulttimeout(60)
listener = socket.create_server(("127.0.0.1", 0))
client = http.client.HTTPConnection("127.0.0.1", port)


def ask(method: str, path: str, body: Any = None, **headers: str) -> Any:
    client.request(method, path, body and json.dumps(body),
                   {"Content-Type": "application/json"} | headers)
    response = client.getresponse()
    text = response.read()
    assert response.status < 300, text
    return text and json.loads(text)


def messages() -> Iterator[Any]:
    """Answers a message when the next one is asked for."""
    while True:
        with listener.accept()[0] as connection, connection.makefile("rb") as stream:
            while stream.readline():
                size = int(http.client.parse_headers(stream)["Content-Length"])
                yield json.loads(stream.read(size))
                connection.sendall(b"HTTP/1.1 204 No Content\r\n\r\n")


def deactivate(user: str) -> None:
    ask("PATCH", f"/directories/{directory}/scim/v2/Users/{user}",
        {"schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"],
         "Operations": [{"op": "replace", "path": "active", "value": False}]},
        Authorization=f"Bearer {token}")


began = time.monotonic()
endpoint = ask("POST", "/webhooks", {"url": f"http://127.0.0.1:{listener.getsockname()[1]}/",
                                     "directory": directory, "sync": True})
seen: set[str] = set()
waits: list[int] = []
pages = written_at = 0  # `written_at` is the page of the deactivation that is under way, or 0.
for message in messages():
    if message["type"] == "sync.finished":
        break
    if message["type"] == "user.deactivated":
        waits.append(pages - written_at + 1)
        written_at = 0
        continue
    pages += 1
    resources = [one["resource"] for one in message["data"]["users"]]
    seen.update(one["id"] for one in resources)
    if not written_at and len(waits) < deactivations * len(seen) / users - 0.5:
        for one in [one for one in resources if one["active"]][:1]:
            deactivate(one["id"])
            written_at = pages
ms = (time.monotonic() - began) * 1000
ask("DELETE", f"/webhooks/{endpoint['id']}")
assert len(seen) == users, f"the sync had {len(seen)} of {users} users"
assert not written_at and bool(waits) == bool(deactivations), "a deactivation did not arrive"
print(f"ms={ms:.0f} pages={pages} waited={max(waits, default=0)}")
