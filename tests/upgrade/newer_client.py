#!/usr/bin/env -S python3 -B
"""Sends what only this version knows to a cluster whose format has not risen yet.

    newer_client.py NEW_PORT OLD_PORT

The host at NEW_PORT runs this version, and the one at OLD_PORT the last release.
"""
import http.client
import json
import sys
import uuid
from typing import Any

NEW, OLD = int(sys.argv[1]), int(sys.argv[2])
NAME = f"early-{uuid.uuid4()}"
ROOT = f"/directories/{NAME}"


def ask(status: int, port: int, method: str, path: str, body: Any = None, **fields: str) -> Any:
    headers = {name.replace("_", "-"): value for name, value in fields.items()}
    headers["Content-Type"] = "application/json"
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
    connection.request(method, path, None if body is None else json.dumps(body), headers)
    answer = connection.getresponse()
    text = answer.read()
    assert answer.status == status, f"{method} {path} at {port}: {answer.status} {text!r}"
    return json.loads(text) if text else None


def report_without_people() -> None:
    people = [{"user": str(user), "reason": "seat"} for user in range(1, 101)]
    for port in NEW, OLD:
        body = {"connected": True, "sequence": 0, "remaining": 0, "unmanaged": port}
        ask(204, port, "PUT", ROOT + "/report", body | {"people": people, "totals": {"seat": 100}})
        stored = ask(200, NEW, "GET", ROOT + "/report")
        assert [stored["unmanaged"], stored["people"], stored["totals"]] == [port, [], {}], stored


def map_conditionally() -> None:
    token = ask(201, NEW, "POST", "/tokens", {"name": "idp", "role": "write", "directory": NAME})
    group = ask(201, NEW, "POST", ROOT + "/scim/v2/Groups", {"displayName": "IT"},
                Authorization=f"Bearer {token['token']}")
    path = f"{ROOT}/mappings/{group['id']}"
    for role in "_a", "_b":
        ask(201, NEW, "POST", ROOT + "/roles", {"name": role})
    ask(412, NEW, "PUT", path, {"roles": ["_a"]}, If_Match="*")
    first = ask(200, NEW, "PUT", path, {"roles": ["_a"]}, If_None_Match="*")["version"]
    ask(200, OLD, "PUT", path, {"roles": ["_b"]})
    ask(412, NEW, "PUT", path, {"roles": ["_a"]}, If_None_Match="*")
    ask(412, NEW, "PUT", path, {"roles": ["_a"]}, If_Match=first)
    ask(412, NEW, "DELETE", path, If_Match=first)
    [stored] = ask(200, NEW, "GET", ROOT + "/mappings")
    assert stored["roles"] == ask(200, OLD, "GET", path)["roles"] == ["_b"], stored
    for status in 204, 404:
        ask(status, NEW, "DELETE", path, If_Match=stored["version"])


ask(201, NEW, "POST", "/directories", {"name": NAME})
report_without_people()
map_conditionally()
