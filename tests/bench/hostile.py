#!/usr/bin/env -S python3 -B
"""A customer who costs as much as it can, at all nodes:

    hostile.py KIND MEMBERS URL...

It fills the directory KIND unless that was done, and prints `ready`. It then repeats its requests
until its input ends, and prints how many were served, got 429, and got any other status.
The directory `members` must have MEMBERS users.
"""
import http.client
import itertools
import json
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Event
from typing import Any, Iterable

sys.path.append(str(Path(__file__).parent.parent / "e2e"))
import costly  # noqa: E402

KIND, MEMBERS, URLS = sys.argv[1], int(sys.argv[2]), sys.argv[3:]
BASE = f"/directories/{KIND}/scim/v2"
PAUSE_S = 0.1  # after a 429, so that this program leaves the processors to the nodes
USER, ECHO = BASE + "/Users/{}?attributes=id", BASE + "/Users/{}?attributes=x.a"
GROUP, SEARCH, EVENTS = BASE + "/Groups/{}", BASE + "/Users/.search", f"/directories/{KIND}/events"


def replacing(values: Iterable[costly.Object]) -> list[costly.Object]:
    return [costly.patch({"op": "replace", "value": value}) for value in values]


# The attributes of each connection's own resource, the path, the status, and the bodies in turn.
resource, path, expected, requests = {
    "patches": lambda: (costly.roles(300), USER, 200, map(costly.valid_patch, "ab")),
    "refused": lambda: (costly.many_roles(), USER, 400, [costly.refused_patch()]),
    "searches": lambda: (costly.nested(), SEARCH, 400, [costly.long_search()]),
    "scans": lambda: (costly.slow_text("a"), SEARCH, 200, [costly.valid_search()]),
    "pages": lambda: (costly.nested(), SEARCH, 200, [costly.projection()]),
    "emails": lambda: ({}, USER, 200, replacing(map(costly.emails, "ab"))),
    "folding": lambda: ({}, USER, 200, replacing(map(costly.slow_text, "ab"))),
    "invalid": lambda: ({}, USER, 400, [costly.invalid_patch()]),
    "echoes": lambda: (costly.nested(), ECHO, 200, replacing({"title": text} for text in "ab")),
    "events": lambda: (costly.nested(), EVENTS, 200, [None]),
    "members": lambda: ({}, GROUP, 204, [
        *replacing([{"members": costly.members(MEMBERS)}]), costly.remove_members()]),
    "bodies": lambda: ({}, GROUP, 204, [costly.many_names()]),
}[KIND]()
method = {SEARCH: "POST", EVENTS: "GET"}.get(path, "PATCH")
connections = 8 if path == GROUP else 64  # at each node: the limits for large and small bodies


def encoded(body: Any) -> bytes:
    return json.dumps(body, ensure_ascii=False, separators=(",", ":")).encode()


def connect(number: int) -> http.client.HTTPConnection:
    return http.client.HTTPConnection(URLS[number % len(URLS)].removeprefix("http://"), timeout=120)


def send(connection: http.client.HTTPConnection, method: str, target: str, body: bytes | None,
         token: str = "") -> tuple[int, bytes]:
    bearer = {"Authorization": "Bearer " + token} if token else {}
    connection.request(method, target, body, {"Content-Type": "application/json"} | bearer)
    response = connection.getresponse()
    return response.status, response.read()


def prepare() -> tuple[str, list[str]]:
    """Returns the token for the requests, and the ids of the resources."""
    admin = connect(0)
    send(admin, "POST", "/directories", encoded({"name": KIND}))
    wanted = [encoded({"name": "idp", "role": one, "directory": KIND}) for one in ("write", "read")]
    writer, reader = (json.loads(send(admin, "POST", "/tokens", one)[1])["token"] for one in wanted)
    endpoint, name = ("/Groups", "displayName") if path == GROUP else ("/Users", "userName")
    listed = f"{BASE}{endpoint}?attributes=id&count=1000"
    number = json.loads(send(admin, "GET", listed, None, writer)[1])["totalResults"]
    while number < connections * len(URLS):
        body = {name: f"n{number}", "externalId": f"k{number}"} | resource
        status, text = send(admin, "POST", listed, encoded(body), writer)
        assert status in (201, 429), text
        number += status == 201
    page = json.loads(send(admin, "GET", listed, None, writer)[1])
    return reader if path == SEARCH else writer, [one["id"] for one in page["Resources"]]


def repeat(number: int) -> Counter[int]:
    connection, statuses = connect(number), Counter[int]()
    for body in itertools.cycle(bodies):
        while not stopped.is_set():
            try:
                status = send(connection, method, path.format(ids[number]), body, token)[0]
            except ConnectionError:  # nginx may refuse a large body before it has read it.
                connection.close()
                status = 429
            statuses[status] += 1
            if status != 429:
                break
            time.sleep(PAUSE_S)
        else:
            break
    return statuses


token, ids = prepare()
bodies, stopped = [encoded(one) if one else None for one in requests], Event()
with ThreadPoolExecutor(len(ids)) as pool:
    counts = pool.map(repeat, range(len(ids)))
    print("ready", flush=True)
    sys.stdin.read()
    stopped.set()
    total = sum(counts, Counter[int]())
print(f"served={total.pop(expected, 0)} limited={total.pop(429, 0)} other={total.total()}")
if total:
    print(f"hostile.py {KIND}: other statuses: {dict(total)}", file=sys.stderr)
