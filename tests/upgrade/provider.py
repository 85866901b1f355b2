#!/usr/bin/env python3
"""Writes to named directories as providers do, while tests/e2e/upgrade_test.c replaces hosts.

    provider.py PORT FOLDER

FOLDER/rounds counts the rounds. When FOLDER/stop exists, the script compares the directories with
what it was told, and ends. Any unexpected answer ends it with an error.
"""
import http.client
import json
import pathlib
import sys
from typing import Any

CORE = "urn:ietf:params:scim:schemas:core:2.0:"
PATCH = "urn:ietf:params:scim:api:messages:2.0:PatchOp"
connection = http.client.HTTPConnection("127.0.0.1", int(sys.argv[1]), timeout=120)
folder = pathlib.Path(sys.argv[2])


def ask(status: int, method: str, path: str, body: Any = None, **headers: str) -> Any:
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    if body is not None:
        headers["Content-Type"] = "application/json"
    connection.request(method, path, None if body is None else json.dumps(body), headers)
    answer = connection.getresponse()
    text = answer.read()
    if answer.status != status:
        sys.exit(f"{method} {path}: expected {status}, got {answer.status} {text[:500]!r}")
    return json.loads(text) if text else None


class Directory:
    def __init__(self, name: str, quota_bytes: int) -> None:
        ask(201, "POST", "/directories", {"name": name, "quota_bytes": quota_bytes})
        token = ask(201, "POST", "/tokens", {"name": name, "role": "write", "directory": name})
        self.path, self.bearer = f"/directories/{name}", f"Bearer {token['token']}"
        self.names: dict[str, str] = {}  # by id; each of these users is in the group
        self.group = self.create("Group", displayName="All")

    def scim(self, status: int, method: str, path: str, body: Any = None) -> Any:
        return ask(status, method, f"{self.path}/scim/v2/{path}", body, Authorization=self.bearer)

    def create(self, kind: str, **attributes: Any) -> str:
        return self.scim(201, "POST", kind + "s", {"schemas": [CORE + kind], **attributes})["id"]

    def patch(self, status: int, resource: str, op: str, path: str, value: Any) -> None:
        operations = [{"op": op, "path": path, "value": value}]
        self.scim(status, "PATCH", resource, {"schemas": [PATCH], "Operations": operations})

    def rename(self, user: str, name: str) -> Any:
        return ask(200, "PATCH", f"{self.path}/users/{user}", {"name": name},
                   Authorization=self.bearer, Idempotency_Key=f'"{name}"')

    def write(self, number: int) -> None:
        email = {"type": "work", "value": f"u{number}@example.org"}
        user = self.create("User", userName=f"u{number}", emails=[email])
        self.patch(200, f"Users/{user}", "add", "emails", [{**email, "primary": True}])
        self.patch(400, f"Users/{user}", "replace", 'emails[value eq "none"].type', "home")
        self.rename(user, f"first {user}")
        self.names[user] = self.rename(user, f"second {user}")["name"]
        # After 35 rounds these tombstones exceed what format 5 lets a small directory keep.
        leaver = self.create("User", userName=f"leaver{number}", externalId="x" * 30000)
        both = [{"value": user}, {"value": leaver}]
        self.patch(204, f"Groups/{self.group}", "add", "members", both)
        team = self.create("Group", displayName=f"Team {number}", members=both)
        self.patch(204, f"Groups/{team}", "remove", "members", both[:1])
        self.scim(204, "DELETE", f"Users/{leaver}")
        self.scim(204, "DELETE", f"Groups/{team}")

    def verify(self) -> None:
        users = ask(200, "GET", f"{self.path}/users", Authorization=self.bearer)
        assert {str(user["id"]): user["name"] for user in users} == self.names
        members = self.scim(200, "GET", f"Groups/{self.group}")["members"]
        assert {member["value"] for member in members} == set(self.names)
        last = list(self.names)[-1]
        assert self.rename(last, f"first {last}")["name"] == f"first {last}"
        assert self.scim(200, "GET", f"Users/{last}")["displayName"] == self.names[last]


def main() -> None:
    directories = [Directory("small", 2 << 20), Directory("large", 1 << 30)]
    rounds = 0
    while folder.exists() and not (folder / "stop").exists():
        for directory in directories:
            directory.write(rounds)
        if rounds % 10 == 0:
            Directory("passing", 1 << 20).write(rounds)
            ask(204, "DELETE", "/directories/passing?confirm=passing")
        rounds += 1
        (folder / "rounds.new").write_text(str(rounds))
        (folder / "rounds.new").replace(folder / "rounds")
    for directory in directories:
        directory.verify()


main()
