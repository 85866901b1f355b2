#!/usr/bin/env -S python3 -B
"""growth_fill.py PORT FIRST LAST USERS: fills the directories c-FIRST to c-LAST, as providers do.

Each user is one SCIM create, and joins one of 20 teams and one of 4 sites. Teams are nested in two
mapped departments, and the directory has a default role. With USER_SIZE=1k in the environment,
a user has all attributes of peers/user.json.

growth_fill.py PORT FIRST LAST USERS --change: changes those users until the server stops."""
import itertools
import json
import os
import socket
import sys
import uuid
from pathlib import Path
from typing import Any

CONNECTIONS = 60  # A directory may have 64 requests under way.
TEAMS, SITES = 20, 4
SCHEMA = "urn:ietf:params:scim:schemas:core:2.0:"
port, first, last, count = map(int, sys.argv[1:5])
LARGE_USER = (Path(__file__).parent / "peers/user.json").read_text()


class Connection:
    """HTTP/1.1 on a plain socket, because http.client would cost more than the service."""

    def __init__(self) -> None:
        self.file = socket.create_connection(("127.0.0.1", port), 60).makefile("rwb")

    def send(self, method: str, path: str, body: Any, token: str = "") -> None:
        text = json.dumps(body)
        authorization = token and f"Authorization: Bearer {token}\r\n"
        self.file.write(f"{method} {path} HTTP/1.1\r\nHost: localhost\r\n{authorization}"
                        f"Content-Type: application/json\r\nContent-Length: {len(text)}\r\n\r\n"
                        f"{text}".encode())
        self.file.flush()

    def receive(self) -> Any:
        status, body = self.file.readline(), b""
        length = None
        while line := self.file.readline().strip():
            if line.startswith(b"Content-Length:"):
                length = int(line.split()[1])
        if length is None:
            while size := int(self.file.readline(), 16):
                body += self.file.read(size + 2)[:-2]
            self.file.readline()
        else:
            body = self.file.read(length)
        assert status.startswith(b"HTTP/1.1 20"), (status, body)
        return json.loads(body)


def ask(method: str, path: str, body: Any) -> Any:
    connection = Connection()
    connection.send(method, path, body)
    return connection.receive()


def send_all(method: str, token: str, requests: list[tuple[str, Any]]) -> list[str]:
    """Sends the requests side by side, and returns the ids of their resources in order."""
    connections = [Connection() for _ in requests[:CONNECTIONS]]
    ids = []
    for number in range(len(requests) + len(connections)):
        connection = connections[number % len(connections)]
        if number >= len(connections):
            ids.append(connection.receive()["id"])
        if number < len(requests):
            path, body = requests[number]
            connection.send(method, f"{path}?attributes=id", body, token)
    return ids


def create(path: str, token: str, bodies: list[Any]) -> list[str]:
    return send_all("POST", token, [(path, body) for body in bodies])


def user(directory: str, number: int) -> Any:
    if os.environ.get("USER_SIZE") == "1k":
        return json.loads(LARGE_USER.replace("{n}", f"{number:08}"))
    email = f"ann.lee{number}@{directory}.example.org"
    return {"schemas": [SCHEMA + "User"], "userName": email, "active": True,
            "externalId": str(uuid.uuid5(uuid.NAMESPACE_DNS, email)),
            "name": {"givenName": "Ann", "familyName": f"Lee{number}"},
            "emails": [{"type": "work", "primary": True, "value": email}]}


def groups(stem: str, parts: int, members: list[str]) -> list[Any]:
    return [{"schemas": [SCHEMA + "Group"], "displayName": f"{stem} {part}",
             "members": [{"value": member} for member in members[part::parts]]}
            for part in range(parts)]


def fill(name: str) -> None:
    path = f"/directories/{name}"
    ask("POST", "/directories", {"name": name})
    ask("PATCH", path, {"default_role": "guest"})
    token = ask("POST", "/tokens", {"name": name, "role": "write", "directory": name})["token"]
    users = create(f"{path}/scim/v2/Users", token, [user(name, n) for n in range(count)])
    teams = create(f"{path}/scim/v2/Groups", token, groups("Team", TEAMS, users))
    create(f"{path}/scim/v2/Groups", token, groups("Site", SITES, users))
    departments = create(f"{path}/scim/v2/Groups", token, groups("Department", 2, teams))
    for department, role in zip(departments, ("admin", "member")):
        ask("PUT", f"{path}/mappings/{department}", {"roles": [role]})


def change(name: str, title: str) -> None:
    token = ask("POST", "/tokens", {"name": title, "role": "write", "directory": name})["token"]
    patch = {"schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"],
             "Operations": [{"op": "replace", "path": "title", "value": title}]}
    path = f"/directories/{name}/scim/v2/Users"
    send_all("PATCH", token, [(f"{path}/{number}", patch) for number in range(1, count + 1)])


if sys.argv[5:] == ["--change"]:
    for serial in itertools.cycle(range(first, last + 1)):
        change(f"c-{serial}", f"t{uuid.uuid4().hex[:11]}")
if first == 1:
    for role_name in ("admin", "member", "guest"):
        ask("POST", "/roles", {"name": role_name})
for serial in range(first, last + 1):
    fill(f"c-{serial}")
