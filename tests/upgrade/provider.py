#!/usr/bin/env -S python3 -B
"""Writes to directories as providers do, while tests/e2e/storage/upgrade_test.c replaces hosts.

    provider.py PORT FOLDER

FOLDER/rounds counts the rounds. When FOLDER/stop exists, the script compares the directories with
what it was told, and ends. Any unexpected answer ends it with an error. A round counts only when
two endpoints have got all its events, in order. A group is mapped, so that each user is created
without a role and then gets one. The directories "warned" and "moved" keep their warnings
throughout, while those of others begin, end and are dismissed.
At the end, the PUT of each user in the other directories is repeated, and must change nothing.
"""
import functools
import http.client
import json
import pathlib
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

sys.path.append(str(pathlib.Path(__file__).parents[1] / "formats"))
import warned  # noqa: E402
from unusual import UNUSUAL_USERS  # noqa: E402

CORE = "urn:ietf:params:scim:schemas:core:2.0:"
PATCH = "urn:ietf:params:scim:api:messages:2.0:PatchOp"
TRIES = 5
ROLES = ["member"]
connection = http.client.HTTPConnection("127.0.0.1", int(sys.argv[1]), timeout=120)
folder = pathlib.Path(sys.argv[2])


def ask(status: int | None, method: str, path: str, body: Any = None, **headers: str) -> Any:
    """A `status` of None stands for any success."""
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    if body is not None:
        headers["Content-Type"] = "application/json"
    for _ in range(TRIES):
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        answer = connection.getresponse()
        text = answer.read()
        if answer.status != 429:
            break
        # On a busy machine, a restarted node can take longer to catch up than a request may wait.
        time.sleep(int(answer.headers["Retry-After"]))
    if answer.status not in ([status] if status else range(200, 300)):
        sys.exit(f"{method} {path}: expected {status or '2xx'}, got {answer.status} {text[:500]!r}")
    return json.loads(text) if text else None


class Directory:
    """It matches people by userName, because some of the unusual users have no external ID."""

    def __init__(self, name: str, quota_bytes: int) -> None:
        ask(201, "POST", "/directories",
            {"name": name, "match": "userName", "quota_bytes": quota_bytes})
        token = ask(201, "POST", "/tokens", {"name": name, "role": "write", "directory": name})
        self.path, self.bearer = f"/directories/{name}", f"Bearer {token['token']}"
        self.names: dict[str, str] = {}  # by id; each of these users is in the group
        self.group = self.create("Group", displayName="All")
        ask(200, "PUT", f"{self.path}/mappings/{self.group}", {"roles": ROLES})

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
        user = self.create("User", userName=f"u{number}", externalId=f"k{number}", emails=[email])
        self.patch(200, f"Users/{user}", "add", "emails", [{**email, "primary": True}])
        self.patch(400, f"Users/{user}", "replace", 'emails[value eq "none"].type', "home")
        self.rename(user, f"first {user}")
        self.names[user] = self.rename(user, f"second {user}")["name"]
        # After 35 rounds these tombstones exceed what a small directory may keep.
        leaver = self.create("User", userName=f"leaver{number}", externalId="x" * 30000)
        both = [{"value": user}, {"value": leaver}]
        self.patch(204, f"Groups/{self.group}", "add", "members", both)
        team = self.create("Group", displayName=f"Team {number}", members=both)
        self.patch(204, f"Groups/{team}", "remove", "members", both[:1])
        self.scim(204, "DELETE", f"Users/{leaver}")
        self.scim(204, "DELETE", f"Groups/{team}")
        assert ask(200, "GET", f"{self.path}/access?id={user}")["roles"] == ROLES

    def verify(self) -> None:
        users = ask(200, "GET", f"{self.path}/users", Authorization=self.bearer)
        assert {str(user["id"]): user["name"] for user in users} == self.names
        members = self.scim(200, "GET", f"Groups/{self.group}")["members"]
        assert {member["value"] for member in members} == set(self.names)
        last = list(self.names)[-1]
        assert self.rename(last, f"first {last}")["name"] == f"first {last}"
        assert self.scim(200, "GET", f"Users/{last}")["displayName"] == self.names[last]
        self.repeat({user: self.scim(200, "GET", f"Users/{user}") for user in self.names})

    def repeat(self, documents: dict[str, Any]) -> None:
        """Some providers write every user again at each sync."""
        since = ask(200, "GET", f"{self.path}/events?since=now")["next"]
        users = ask(200, "GET", f"{self.path}/users")
        for user, document in documents.items():
            meta = self.scim(200, "GET", f"Users/{user}")["meta"]
            assert self.scim(200, "PUT", f"Users/{user}", document)["meta"] == meta, document
        assert ask(200, "GET", f"{self.path}/users") == users
        found = ask(200, "GET", f"{self.path}/events?since={since}")["events"]
        assert [one for one in found if "warning" not in one["type"]] == []


class UnusualDirectory(Directory):
    """The old release writes these users once."""

    def __init__(self) -> None:
        super().__init__("unusual", 1 << 30)
        self.documents = {self.create("User", **user): {"schemas": [CORE + "User"], **user}
                          for user in UNUSUAL_USERS}

    def verify(self) -> None:
        self.repeat(self.documents)


class Warnings:
    def __init__(self) -> None:
        token = ask(201, "POST", "/tokens", {"name": "vendor", "role": "admin"})["token"]
        self.ask = functools.partial(ask, None, Authorization=f"Bearer {token}")
        self.ask("POST", "/roles", {"name": "admin"})
        self.provoke("moved")
        self.path = self.provoke("warned")
        self.first = {"warnings": self.ask("GET", self.path)["warnings"]}

    def provoke(self, name: str) -> str:
        return warned.provoke(self.ask, name, "member", "admin")

    def write(self, number: int) -> None:
        answer = self.ask("PATCH", self.path, {"display_name": f"Round {number}"})
        warned.must_contain(answer, self.first, "PATCH")
        self.verify()
        if number % 9 != 0:
            return
        name = f"troubled{number}"  # Under a reused name, the ids would not begin at 1.
        path = self.provoke(name)
        if number % 2 == 0:
            warned.repair(self.ask, path, "admin")
        else:
            for warning in self.ask("GET", path)["warnings"][:2]:
                self.dismiss(name, warning)
        self.ask("DELETE", f"{path}?confirm={name}")

    def dismiss(self, name: str, warning: Any) -> None:
        path = f"/directories/{name}"
        self.ask("DELETE", f"{path}/warnings/{warning['kind']}")
        assert warning["kind"] not in warned.kinds_of(self.ask("GET", path))
        [record] = self.ask("GET", f"/audit?directory={name}&order=desc&limit=1")["records"]
        shared = {key: warning[key] for key in ("kind", "since", "users")}
        warned.must_contain(record["before"], {"warnings": [shared]}, "audit")

    def verify(self) -> None:
        listed = {one["name"]: one for one in self.ask("GET", "/directories?warnings=true")}
        warned.must_contain(listed["warned"], self.first, "GET")


class Receiver(ThreadingHTTPServer):
    """An endpoint that is bound to one directory."""

    def __init__(self, directory: str, batch: int) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.path = f"/directories/{directory}/events?since="
        self.since = ask(200, "GET", self.path + "now")["next"]
        self.events: dict[str, Any] = {}  # by id, in the order of their first arrival
        self.rounds = 0
        threading.Thread(target=self.serve_forever, daemon=True).start()
        ask(201, "POST", "/webhooks", {"url": f"http://127.0.0.1:{self.server_port}/",
                                       "directory": directory, "batch": batch, "sync": False})

    def verify(self) -> None:
        got, events, page = list(self.events.values()), [], {"more": True, "next": self.since}
        while page["more"]:
            page = ask(200, "GET", self.path + page["next"])
            events += page["events"]
        assert 0 < len(got) <= len(events)
        for sent, event in zip(got, events):
            assert sent == event, f"got {sent['sequence']} for {event['sequence']}"


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Receiver

    def do_POST(self) -> None:
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        for event in message["data"] if message["type"] == "batch" else [message]:
            is_new = self.server.events.setdefault(event["id"], event) is event
            self.server.rounds += is_new and event["type"] == "group.deleted"
        self.wfile.write(b"HTTP/1.1 204 No Content\r\n\r\n")


def main() -> None:
    for role in ROLES:
        ask(201, "POST", "/roles", {"name": role})
    directories = [Directory("small", 2 << 20), Directory("large", 1 << 30), Warnings()]
    receivers = [Receiver("large", batch) for batch in (1, 50)]
    unusual = UnusualDirectory()
    rounds = delivered = 0
    last = sys.maxsize  # the rounds before the stop
    while folder.exists() and delivered < last:
        for directory in directories:
            directory.write(rounds)
        if rounds % 10 == 0:
            Directory("passing", 1 << 20).write(rounds)
            ask(204, "DELETE", "/directories/passing?confirm=passing")
        rounds += 1
        delivered = min(receiver.rounds for receiver in receivers)
        if (folder / "stop").exists():
            last = min(last, rounds)
        (folder / "rounds.new").write_text(str(delivered))
        (folder / "rounds.new").replace(folder / "rounds")
    for part in *directories, unusual, *receivers:
        part.verify()


main()
