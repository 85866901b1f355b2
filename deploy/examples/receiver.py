#!/usr/bin/env python3
"""WEBHOOK_SECRET=whsec_… receiver.py DATABASE PORT: keeps users, roles and groups in SQLite.

It ends equal to Rollcall by the three rules of docs/guides/webhooks.md. If its endpoint has no
`sync`, the table `gaps` has the sequence numbers that it missed.
"""
import base64
import hmac
import json
import os
import sqlite3
import sys
import time
from typing import Any
from wsgiref.simple_server import make_server

KEY = base64.b64decode(os.environ["WEBHOOK_SECRET"].removeprefix("whsec_"))
PORT = int(sys.argv[2])
db = sqlite3.connect(sys.argv[1])
db.executescript("""CREATE TABLE IF NOT EXISTS seen (directory PRIMARY KEY, sequence);
CREATE TABLE IF NOT EXISTS sources (directory PRIMARY KEY, port);
CREATE TABLE IF NOT EXISTS gaps (directory, first, last);
CREATE TABLE IF NOT EXISTS stamps (directory, id, sequence, PRIMARY KEY (directory, id));
CREATE TABLE IF NOT EXISTS users (directory, id, email, active, PRIMARY KEY (directory, id));
CREATE TABLE IF NOT EXISTS roles (directory, id, user_id, names, PRIMARY KEY (directory, id));
CREATE TABLE IF NOT EXISTS groups (directory, id, name, PRIMARY KEY (directory, id));
CREATE TABLE IF NOT EXISTS members (directory, id, group_id, member_id,
                                    PRIMARY KEY (directory, id));""")

Object = dict[str, Any]
Row = tuple[Any, ...]  # the table, an id that is unique in the directory, and the other columns


def is_signed(request: Object, body: bytes) -> bool:
    id_, when, signatures = (request.get("HTTP_WEBHOOK_" + name, "").encode()
                             for name in ("ID", "TIMESTAMP", "SIGNATURE"))
    good = b"v1," + base64.b64encode(hmac.digest(KEY, b".".join((id_, when, body)), "sha256"))
    return (any(hmac.compare_digest(good, one) for one in signatures.split())
            and abs(time.time() - int(when)) < 300)


def user_row(user: Object) -> Row:
    return "users", user["id"], user.get("email"), user.get("active")  # An erased user has neither.


def roles_row(data: Object) -> Row:
    """The names are separated by spaces. They are NULL until the customer has chosen any role."""
    user, names = data["user"]["id"], data.get("roles")
    return "roles", f"{user}/roles", user, None if names is None else " ".join(names)


def group_row(group: Object) -> Row:
    return "groups", group["id"], group["displayName"]


def member_row(group: str, member: str) -> Row:
    return "members", f"{group}/{member}", group, member


def rows_in(kind: str, data: Object) -> list[Row]:
    if kind == "sync.page":
        return ([user_row(item["user"]) for item in data["users"]]
                + [roles_row(item) for item in data["users"]]
                + [group_row(item["group"]) for item in data["groups"]]
                + [member_row(item["group"], item["member"]) for item in data["members"]])
    if kind in ("group.member_added", "group.member_removed"):
        return [member_row(data["group"]["id"], (data.get("user") or data["member"])["id"])]
    if kind in ("user.roles_changed", "user.deleted"):
        return [user_row(data["user"]), roles_row(data)]
    if kind.startswith("group."):
        return [group_row(data["group"])]
    return [user_row(data["user"])] if kind.startswith("user.") else []


def sweep(directory: str, below: int) -> None:
    """Deletes the rows with a lower stamp, or none. An application also ends their sessions."""
    db.execute("DELETE FROM stamps WHERE directory = ? AND sequence < ?", (directory, below))
    for table in ("users", "roles", "groups", "members"):
        db.execute(f"DELETE FROM {table} WHERE directory = ? AND id NOT IN "
                   "(SELECT id FROM stamps WHERE directory = ?)", (directory, directory))


def note_gap(kind: str, directory: str, first: int, sequence: int) -> None:
    hides_changes = kind in ("events.lost", "directory.loaded", "directory.restored")
    last = sequence if hides_changes else sequence - 1
    if first <= last:
        db.execute("INSERT INTO gaps VALUES (?, ?, ?)", (directory, first, last))


def act(kind: str, directory: str, sequence: int, data: Object) -> None:
    found = db.execute("SELECT sequence FROM seen WHERE directory = ?", (directory,)).fetchone()
    seen, is_event = found[0] if found else 0, not kind.startswith("sync.")
    if sequence < seen or (sequence == seen and is_event):  # Rule 1: ignore what is old.
        return
    db.execute("REPLACE INTO seen VALUES (?, ?)", (directory, sequence))
    db.execute("REPLACE INTO sources VALUES (?, ?)", (directory, PORT))

    for table, id_, *columns in rows_in(kind, data):
        if kind in ("user.deleted", "group.deleted", "group.member_removed"):
            db.execute(f"DELETE FROM {table} WHERE directory = ? AND id = ?", (directory, id_))
            db.execute("DELETE FROM stamps WHERE directory = ? AND id = ?", (directory, id_))
        else:  # Rule 2: stamp each row that is written.
            db.execute(f"REPLACE INTO {table} VALUES (?, ?{', ?' * len(columns)})",
                       (directory, id_, *columns))
            db.execute("REPLACE INTO stamps VALUES (?, ?, ?)", (directory, id_, sequence))

    if kind == "sync.finished":  # Rule 3: delete what was not written since the sync began.
        sweep(directory, data["from"])
        db.execute("DELETE FROM gaps WHERE directory = ?", (directory,))
    elif kind == "directory.deleted":
        sweep(directory, sequence)
    elif is_event:
        note_gap(kind, directory, seen + 1, sequence)


def drop_directories(data: Object) -> None:
    """Drops those that a restore has lost. Receivers at other ports may share the database."""
    older = db.execute("SELECT directory FROM seen JOIN sources USING (directory) "
                       "WHERE port = ? AND sequence < ?", (PORT, data["from"])).fetchall()
    for (name,) in older:
        if (data["after"] or "") < name <= (data["through"] or name) and name not in data["names"]:
            act("directory.deleted", name, data["from"], {})


def receive(request: Object, respond: Any) -> list[bytes]:
    length = int(request.get("CONTENT_LENGTH") or 0)
    body = request["wsgi.input"].read(length if 0 <= length <= 1 << 20 else 0)
    if signed := is_signed(request, body):
        message = json.loads(body)
        with db:  # The effects and the sequence number are committed together, or not at all.
            for event in message["data"] if message["type"] == "batch" else [message]:
                if event["type"] == "sync.directories":
                    drop_directories(event["data"])
                elif "sequence" in event:
                    act(event["type"], event["directory"], event["sequence"], event["data"])
    respond("204 No Content" if signed else "401 Unauthorized", [])
    return []


make_server("127.0.0.1", PORT, receive).serve_forever()
