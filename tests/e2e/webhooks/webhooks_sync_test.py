"""Sync over HTTP, and the example receiver."""
import base64
import hmac
import json
import os
import socket
import sqlite3
import subprocess
import time
from contextlib import closing, contextmanager
from functools import cache

import pytest

import openapi
from scim import FRONT, events, same, without_warnings
from together import side_by_side
from waiting import wait_until
from webhooks import ROOT, STACK, Endpoint, Receiver, head, name_of, request, reserve_port

pytestmark = pytest.mark.slow

RECEIVER = f"{ROOT}/deploy/examples/receiver.py"
# The tables that the example of release 0.4.0 has created.
FIRST_TABLES = """CREATE TABLE seen (directory PRIMARY KEY, sequence);
CREATE TABLE gaps (directory, first, last);
CREATE TABLE users (directory, id, email, active, PRIMARY KEY (directory, id));"""


@cache
def _document():
    return openapi.Document(FRONT)


def _settle(endpoint):
    wait_until(lambda: endpoint.get()["syncing"] == 0)
    endpoint.drain()


def _check_schema(body):
    _document().expect_fit({"$ref": "#/components/schemas/WebhookBody"}, body)
    same(openapi.faults, 0)


@contextmanager
def _example(d, paused=False, **settings):
    """Gives an endpoint with a running receiver, whose database is named after the directory."""
    reserved = reserve_port()
    address = reserved.getsockname()
    with Endpoint("http://%s:%d/" % address, d, paused=True, **settings) as endpoint:
        example = subprocess.Popen(
            [RECEIVER, STACK / name_of(d), str(address[1])],
            env=os.environ | {"WEBHOOK_SECRET": endpoint.secret}, stderr=subprocess.DEVNULL)
        try:
            wait_until(lambda: socket.socket().connect_ex(address) == 0)
            endpoint.port = address[1]
            endpoint.patch(paused=paused)
            yield endpoint
        finally:
            example.kill()
            example.wait()


def _rows(d, query):
    return sorted(sqlite3.connect(STACK / name_of(d), timeout=60).execute("SELECT " + query))


def _ends_equal(d, endpoint):
    _settle(endpoint)
    users, groups = (d.read(path)["Resources"] for path in ("/Users", "/Groups"))
    same(_rows(d, "id, active FROM users"),
         sorted((user["id"], int(user.get("active", True))) for user in users))
    roles = {u["id"]: request("GET", f"{d.root}/access?id={u['id']}")["roles"] for u in users}
    same(_rows(d, "user_id, names FROM roles WHERE names <> ''"),
         sorted((user, " ".join(names)) for user, names in roles.items() if names))
    same(_rows(d, "id, name FROM groups"), sorted((g["id"], g["displayName"]) for g in groups))
    same(_rows(d, "group_id, member_id FROM members"),
         sorted((g["id"], member["value"]) for g in groups for member in g["members"]))
    same(_rows(d, "* FROM gaps"), [])


@side_by_side
def test_an_endpoint_has_sync_unless_it_asks_for_a_part_of_the_events(d):
    url, cursor = Receiver().url, request("GET", d.root + "/events")["next"]
    for settings, has_sync in [
            ({}, True), ({"sync": None, "types": None, "since": None}, True),
            ({"since": cursor}, False), ({"since": "now"}, False),
            ({"types": ["user.deleted"]}, False), ({"sync": False}, False),
            ({"since": cursor, "sync": True}, True)]:
        with Endpoint(url, d, paused=True, **settings) as endpoint:
            same([settings, endpoint.get()["sync"]], [settings, has_sync])
            same(endpoint.patch(batch=2)["sync"], has_sync)


@side_by_side
def test_a_skipped_deactivation_reaches_an_endpoint_with_the_defaults(d):
    with _example(d) as endpoint:
        ann = d.user("ann")
        _settle(endpoint)
        endpoint.patch(paused=True)
        d.patch(ann, ("replace", "active", False))
        endpoint.seek(d, 3)
        endpoint.patch(paused=False)
        _ends_equal(d, endpoint)


@side_by_side
def test_what_cannot_work_is_refused(d):
    url, types = Receiver().url, {"types": ["user.deleted"]}
    for body in ({"sync": 1}, {"sync": True} | types):
        assert "sync" in request("POST", "/webhooks", {"url": url} | body, 422)["detail"]
    with Endpoint(url, d, paused=True, **types) as endpoint:
        sync = endpoint.path + "/sync"
        request("POST", sync, status=409)
        request("PATCH", endpoint.path, {"sync": True}, 422)
        same(endpoint.patch(sync=True, types=None)["sync"], True)
        request("PATCH", endpoint.path, types, 422)
        for body in (None, {}, {"directory": name_of(d)}):
            request("POST", sync, body, 202)
        for name in ("default", "none", "", "+", 7):
            request("POST", sync, {"directory": name}, 422)
        request("POST", sync, {"directroy": name_of(d)}, 422)
        same(endpoint.get()["syncing"], 1)
        same(endpoint.patch(sync=False)["syncing"], 0)
    request("POST", sync, status=404)


@side_by_side
def test_pages_are_bounded_and_as_described(d):
    receiver, other = Receiver(), Receiver()
    users = [d.user(f"u{number}", title="x" * 9000) for number in range(20)]
    group = d.group(*users[:2])
    with (Endpoint(other.url, d, sync=False) as plain,
          Endpoint(receiver.url, d, batch=9) as endpoint):
        _settle(endpoint)
        *pages, end = [post.json["data"] for post in receiver.posts]
        same([item["user"]["id"] for page in pages for item in page["users"]], users)
        same(pages[-1]["members"], [{"group": group, "member": user} for user in users[:2]])
        same(end, {"from": 23, "live": True, "warnings": []})
        assert 50000 < max(post.size for post in receiver.posts) <= 65536
        d.delete(d.group(group, name="all"))
        request("DELETE", f"{d.root}/users/{users[0]}?erase=true", status=204)
        endpoint.test()
        _settle(endpoint)
        _settle(plain)
        same([post.json for post in other.posts], events(d.root)[0][23:])
        for post in receiver.posts + other.posts:
            _check_schema(post.json)


@side_by_side
def test_roles_come_in_events_and_pages(d):
    receiver, synced, kind = Receiver(), Receiver(), "user.roles_changed"
    for name in ("staff", "boss"):
        request("POST", "/roles", {"name": name}, 201)
    ann, bob = d.user("ann@acme.example"), d.user("bob@acme.example", active=False)
    outer = d.group(d.group(ann, bob), name="all")
    with Endpoint(receiver.url, d, types=[kind]) as endpoint:
        request("PATCH", d.root, {"default_role": "staff"}, 200)
        endpoint.drain()
        endpoint.patch(paused=True)
        request("PUT", f"{d.root}/mappings/{outer}", {"roles": ["staff", "boss"]}, 200)
        same(endpoint.get()["waiting"], 1)
        endpoint.patch(paused=False)
        endpoint.drain()
    told = events(d.root)[0]
    same([post.json for post in receiver.posts], told[-3:])
    default = {"type": "default_role"}
    mapping = {"type": "mapping", "group": {"id": outer, "displayName": "all", "externalId": None}}
    same([event["data"] for event in told[-3:]],
         [{"user": told[user]["data"]["user"], "roles": now, "previous_roles": before, "cause": why}
          for user, before, now, why in ((0, None, ["staff"], default), (1, None, [], default),
                                         (0, ["staff"], ["boss", "staff"], mapping))])
    with Endpoint(synced.url, d, sync=True) as endpoint:
        _settle(endpoint)
    same([item["roles"] for item in synced.posts[0].json["data"]["users"]], [["boss", "staff"], []])
    for post in receiver.posts + synced.posts:
        _check_schema(post.json)


@side_by_side
def test_a_refused_page_shrinks_and_events_pass(d):
    def ids(body):
        return [item["user"]["id"] for item in body["data"].get("users", [])]

    users = d.users(8)
    receiver = Receiver(lambda body: head(500 if users[5] in ids(body) else 200))
    with Endpoint(receiver.url, d, sync=True) as endpoint:
        wait_until(lambda: [users[5]] in [ids(post.json) for post in receiver.posts])
        same(endpoint.failure()["type"], "sync.page")
        d.patch(users[7], ("replace", "active", False))
        wait_until(lambda: "user.deactivated" in [post.json["type"] for post in receiver.posts])
        same(endpoint.get()["syncing"], 1)
        receiver.answer = lambda _: head(200)
        endpoint.patch()
        _settle(endpoint)
        same(sorted({one for post in receiver.posts for one in ids(post.json)}), users)
        end = without_warnings([post.json for post in receiver.posts])[-1]
        same([end["type"], end["data"]["from"], end["data"]["live"]], ["sync.finished", 8, True])


@side_by_side
def test_the_example_ends_equal(d):
    ann, bob, cy = d.users(3)
    inner = d.group(ann, bob)
    with _example(d, batch=10, sync=False) as endpoint:
        outer = d.group(inner, cy, name="all")
        _settle(endpoint)
        same(_rows(d, "first, last FROM gaps"), [[1, 6]])
        request("POST", "/roles", {"name": "example"}, 201)
        request("PUT", f"{d.root}/mappings/{outer}", {"roles": ["example"]})
        _settle(endpoint)
        same(_rows(d, "user_id, names FROM roles"), [[user, "example"] for user in (ann, bob, cy)])
        endpoint.patch(sync=True)
        _ends_equal(d, endpoint)
        ctl = [os.environ["ROLLCALL_BIN"] + "/rollcallctl", f"--socket={STACK}/node-1/raft.sock"]
        backup = subprocess.check_output([*ctl, "backup", "-", "--directory", name_of(d)])
        d.delete(bob)
        d.delete(d.group(ann, name="brief"))
        _ends_equal(d, endpoint)

        endpoint.patch(paused=True)
        d.delete(outer)
        d.delete(cy)
        d.patch(ann, ("replace", "active", False))
        endpoint.seek(d, events(d.root)[0][-1]["sequence"] + 1)
        endpoint.patch(paused=False)
        _ends_equal(d, endpoint)

        request("DELETE", f"{d.root}?confirm={name_of(d)}", status=204)
        subprocess.run([*ctl, "directory", "load", name_of(d), "-"], input=backup, check=True)
        _ends_equal(d, endpoint)


@side_by_side
def test_the_example_opens_its_database_of_0_4_0(d):
    _, ann, bob = d.users(3)
    with closing(sqlite3.connect(STACK / name_of(d))) as database, database:
        database.executescript(FIRST_TABLES)
        database.execute("INSERT INTO seen VALUES (?, 3)", [name_of(d)])
        database.execute("INSERT INTO gaps VALUES (?, 1, 1)", [name_of(d)])
        database.executemany("INSERT INTO users VALUES (?, ?, NULL, 1)",
                             [(name_of(d), user) for user in (ann, bob)])
    d.patch(ann, ("replace", "active", False))
    d.delete(bob)
    with _example(d) as endpoint:
        _ends_equal(d, endpoint)


@side_by_side
def test_the_example_drops_only_what_is_gone(d):
    def post(endpoint, kind, data, **more):
        message, now = {"type": kind, "data": data} | more, str(int(time.time()))
        _check_schema(message)
        body, key = json.dumps(message), base64.b64decode(endpoint.secret[6:])
        signature = base64.b64encode(hmac.digest(key, f"a.{now}.{body}".encode(), "sha256"))
        same(openapi.send(endpoint.port, "POST", "/", {
            "webhook-id": "a", "webhook-timestamp": now, "webhook-signature": b"v1," + signature,
        }, body).status, 204)

    def page(endpoint, name, sequence):
        data = {"users": [], "groups": [], "members": [{"group": "g1", "member": "1"}]}
        post(endpoint, "sync.page", data, directory=name, customer_id=None, sequence=sequence)

    with _example(d, paused=True) as one, _example(d, paused=True) as other:
        for name in ("a", "gone", "kept", "y", "z"):
            page(one, name, 5)
        page(one, "newer", 100)
        page(other, "others", 5)
        for after, through, left in (("a", "y", "a kept newer others z"),
                                     (None, None, "kept newer others")):
            post(one, "sync.directories",
                 {"names": ["kept"], "after": after, "through": through, "from": 100})
            page(one, "gone", 5)  # This is a late repeat.
            same([name for (name,) in _rows(d, "directory FROM members")], left.split())
