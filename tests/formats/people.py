#!/usr/bin/env -S python3 -B
"""Does for keys, roles, audit records and syncs what tests/formats/probe does for /users.

    people.py PORT STORE write 1|2   writes before the snapshot, or in the log after it
    people.py PORT STORE people      reads lookups at login, events and audit records
    people.py PORT STORE resume      the example receiver must get the rest of each sync
    people.py PORT STORE match       the stored directories take the settings of format 7

STORE/syncs.json has each directory's token and paused endpoint, and the page that was delivered.
"""
import base64
import hmac
import json
import os
import socket
import sqlite3
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path
from typing import Any

from hooks import STORE, Object, Receiver, ask, show, wait_until, without_warnings

RECEIVER = Path(__file__).resolve().parents[2] / "deploy/examples/receiver.py"
KEPT = STORE / "syncs.json"
kept = json.loads(KEPT.read_text()) if KEPT.exists() else []


def provision(path: str, token: str, role: str) -> None:
    """Format 7 gives most of these writes another result, by itself or under a setting."""
    def scim(method: str, resource: str, error: int = 0, **body: Any) -> Any:
        return ask(method, f"{path}/scim/v2/{resource}", body or None, token, error)

    scim("POST", "Users", userName="ann", externalId="twice", emails=["a@example.org"])
    scim("POST", "Groups", displayName="Inner", members=["1"])
    scim("POST", "Groups", displayName="Admins", members=["g1"])
    scim("POST", "Groups", 409, displayName="Admins", externalId="admins")
    ask("PUT", path + "/mappings/g2", {"roles": [role]})
    scim("PUT", "Users/1", userName="ann", externalId="twice", emails=["a@example.org"],
         active=False)
    scim("POST", "Users", 409, userName="ann", externalId="newcomer")
    # The following users are new and have no role, although roles apply.
    scim("POST", "Users", userName="amy", externalId="twice", emails=["a@example.org"])
    for user, name, key in (3, "bob", "replaced"), (4, "cyd", None):
        scim("POST", "Users", userName=name, externalId=name)
        scim("PUT", f"Users/{user}", userName=name, externalId=key)
    scim("POST", "Users", userName="dan")
    ask("POST", path + "/users", {"name": "Eve", "email": "eve@example.org"})
    scim("POST", "Users", 409, userName="eve@example.org", externalId="eve")
    scim("PUT", "Groups/g1", displayName="Inner", members=["1", "3", "6"])
    for user in [scim("POST", "Users", userName=f"temp{i}") for i in range(10)]:
        scim("DELETE", "Users/" + user["id"])
    assert ask("GET", path)["mass_removal"]
    ask("PATCH", path, {"history_days": 30})  # This changes nothing.


def write(number: str) -> None:
    name = f"south{number}"
    path = f"/directories/{name}"
    ask("POST", "/directories", {"name": name, "match": "userName"})
    token = ask("POST", "/tokens", {"name": "okta", "role": "write", "directory": name})["token"]
    provision(path, token, f"north{number}:admin")

    # The sender halves the first page until it is taken, and all later pages are refused.
    receiver = Receiver([], lambda page: 422 if receiver.taken or len(page["data"]["users"]) > 3
                        else 200)
    made = ask("POST", "/webhooks", {"url": receiver.url, "directory": name, "sync": True,
                                     "headers": {"X-Key": "k"}})
    endpoint = f"/webhooks/{made['id']}"
    wait_until(lambda: receiver.taken and ask("GET", endpoint)["failing"], endpoint)
    ask("PATCH", endpoint, {"paused": True})
    assert ask("GET", endpoint)["syncing"] == 1
    [page] = receiver.taken.values()
    kept.append({"path": path, "token": token, "endpoint": endpoint, "secret": made["secret"],
                 "page": page})
    KEPT.write_text(json.dumps(kept) + "\n")


def people() -> None:
    for directory in kept:
        path = directory["path"]
        show(ask("GET", path), "users active_users mass_removal")
        show(ask("GET", directory["endpoint"]), "sync headers")
        for user in ask("GET", path + "/users"):
            show(ask("GET", f"{path}/access?id={user['id']}"), "user allowed roles groups")
        for query in "externalId=twice", "email=a@example.org":
            ask("GET", f"{path}/access?{query}", error=409)
        for event in without_warnings(ask("GET", path + "/events")["events"]):
            if event["type"] != "directory.restored":
                show(event | event["data"], "sequence type user previous roles previous_roles")
    page = ask("GET", "/audit?limit=1000")
    assert not page["more"]
    for record in page["records"]:
        for warning in (record["before"] or {}).get("warnings", []):
            warning.pop("message", None)  # It is made on reading, and 0.6.0 had none.
        if record["action"] != "cluster.restored":
            show(record, "sequence timestamp actor token_id action directory before after")


def is_taken(url: str, secret: str, message: Object) -> bool:
    body, now = json.dumps(message), str(int(time.time()))
    key = base64.b64decode(secret.removeprefix("whsec_"))
    signature = base64.b64encode(hmac.digest(key, f"1.{now}.{body}".encode(), "sha256")).decode()
    headers = {"webhook-id": "1", "webhook-timestamp": now, "webhook-signature": f"v1,{signature}"}
    try:
        urllib.request.urlopen(urllib.request.Request(url, body.encode(), headers)).close()
    except OSError:
        return False
    return True


def finish_sync(directory: Object, database: str) -> None:
    endpoint, secret = directory["endpoint"], directory["secret"]
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    url = f"http://127.0.0.1:{port}/"
    with subprocess.Popen([RECEIVER, database, str(port)],
                          env=os.environ | {"WEBHOOK_SECRET": secret}) as receiver:
        try:
            wait_until(lambda: is_taken(url, secret, directory["page"]), "the receiver")
            ask("PATCH", endpoint, {"url": url, "paused": False})
            wait_until(lambda: not (now := ask("GET", endpoint))["syncing"] and not now["waiting"],
                       endpoint)
            ask("PATCH", endpoint, {"paused": True})
        finally:
            receiver.terminate()


def resume() -> None:
    for directory in kept:
        path = directory["path"]
        with tempfile.NamedTemporaryFile() as database:
            finish_sync(directory, database.name)
            select = sqlite3.connect(database.name).execute
            users = set(select("SELECT user_id, active, names FROM users "
                               "JOIN roles ON user_id = users.id"))
            members = set(select("SELECT group_id, member_id FROM members"))
        answers = [ask("GET", f"{path}/access?id={u['id']}") for u in ask("GET", path + "/users")]
        assert users == {(a["user"]["id"], a["allowed"], " ".join(a["roles"])) for a in answers}
        groups = ask("GET", path + "/scim/v2/Groups")["Resources"]
        assert members == {(g["id"], member["value"]) for g in groups for member in g["members"]}


def match() -> None:
    for directory in kept:
        path, token = directory["path"], directory["token"]
        users = path + "/scim/v2/Users"
        defaults = {"match": "userName", "leavers_lose_groups": False, "live": True}
        assert defaults.items() <= ask("GET", path).items()
        assert ask("PATCH", path, {"match": "externalId", "live": False})["unclaimed_users"] == 3
        assert [user["id"] for user in ask("GET", path + "/users?claimed=false")] == [4, 5, 6]
        eve = {"userName": "eve@example.org", "externalId": "eve"}
        assert ask("POST", users, eve, token)["id"] == "6"
        assert ask("GET", path + "/access?externalId=eve")["roles"]

        # A key that was stored twice admits nobody, and holds up no deactivation.
        ask("GET", path + "/access?externalId=twice", error=409)
        amy = {"userName": "amy", "externalId": "twice", "active": False}
        assert not ask("PUT", users + "/2", amy, token)["active"]
        ask("PATCH", path, {"live": True})
        assert [user["id"] for user in ask("GET", path + "/users?active=true")] == [3, 6]


{"write": write, "people": people, "resume": resume, "match": match}[sys.argv[3]](*sys.argv[4:])
