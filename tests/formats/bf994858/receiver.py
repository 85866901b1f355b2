#!/usr/bin/env python3
"""WEBHOOK_SECRET=whsec_… receiver.py DATABASE PORT: keeps users in SQLite. See docs/webhooks.md."""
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
db = sqlite3.connect(sys.argv[1])
db.executescript("""CREATE TABLE IF NOT EXISTS seen (directory PRIMARY KEY, sequence);
CREATE TABLE IF NOT EXISTS gaps (directory, first, last);
CREATE TABLE IF NOT EXISTS users (directory, id, email, active, PRIMARY KEY (directory, id));""")


def is_signed(request: dict[str, Any], body: bytes) -> bool:
    id_, when, signatures = (request.get("HTTP_WEBHOOK_" + name, "").encode()
                             for name in ("ID", "TIMESTAMP", "SIGNATURE"))
    good = b"v1," + base64.b64encode(hmac.digest(KEY, b".".join((id_, when, body)), "sha256"))
    return (any(hmac.compare_digest(good, one) for one in signatures.split())
            and abs(time.time() - int(when)) < 300)


def act(kind: str, directory: str, sequence: int, data: dict[str, Any]) -> None:
    seen = db.execute("SELECT sequence FROM seen WHERE directory = ?", (directory,)).fetchone()
    if seen and sequence <= seen[0]:
        return  # It is a repeat.
    db.execute("REPLACE INTO seen VALUES (?, ?)", (directory, sequence))
    first = seen[0] + 1 if seen else data.get("first", sequence)
    if kind == "directory.deleted":
        db.execute("DELETE FROM users WHERE directory = ?", (directory,))
    elif first <= (last := sequence - (kind not in ("events.lost", "directory.loaded"))):
        db.execute("INSERT INTO gaps VALUES (?, ?, ?)", (directory, first, last))
    if kind == "user.deleted":
        db.execute("DELETE FROM users WHERE directory = ? AND id = ?",
                   (directory, data["user"]["id"]))
    elif kind.startswith("user."):  # An erased user has only an id.
        db.execute("REPLACE INTO users VALUES (?, ?, ?, ?)",
                   (directory, *map(data["user"].get, ("id", "email", "active"))))


def receive(request: dict[str, Any], respond: Any) -> list[bytes]:
    length = int(request.get("CONTENT_LENGTH") or 0)
    body = request["wsgi.input"].read(length if 0 <= length <= 1 << 20 else 0)
    if signed := is_signed(request, body):
        message = json.loads(body)
        with db:  # The effects and the sequence number are committed together, or not at all.
            for event in message["data"] if message["type"] == "batch" else [message]:
                if event["type"] != "webhook.test":
                    act(event["type"], event["directory"], event["sequence"], event["data"])
    respond("204 No Content" if signed else "401 Unauthorized", [])
    return []


make_server("127.0.0.1", int(sys.argv[2]), receive).serve_forever()
