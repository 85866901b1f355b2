#!/usr/bin/env python3
"""Keeps a SQLite copy of all directories, and answers from it. See docs/reference/events.md.

    ROLLCALL_TOKEN=… follower.py DATABASE follow URL
    follower.py DATABASE ask DIRECTORY USER-NAME

`follow` may be killed at any time. On a real cluster, give it an unbound `read` token.
`ask` prints whether the person is active, and their direct groups. It exits with 1 until the copy
is complete. If you must not trust an old copy, store the time with the cursor, and check it there.
"""
import http.client
import json
import os
import re
import sqlite3
import sys
import time
import urllib.request
from typing import Any
from unicodedata import normalize

SCHEMA = """PRAGMA journal_mode = WAL;
CREATE TABLE IF NOT EXISTS feed (cursor TEXT, complete INTEGER);
CREATE TABLE IF NOT EXISTS items (directory, id, key, resource, PRIMARY KEY (directory, id));
CREATE TABLE IF NOT EXISTS members (directory, grp, id, PRIMARY KEY (directory, grp, id));
CREATE INDEX IF NOT EXISTS items_by_key ON items (directory, key);
CREATE INDEX IF NOT EXISTS groups_of ON members (directory, id);
INSERT INTO feed SELECT '', 0 WHERE NOT EXISTS (SELECT * FROM feed);"""
PERSON = """SELECT u.resource, g.resource FROM feed
LEFT JOIN items u ON u.directory = ? AND u.key = ?
LEFT JOIN members m ON m.directory = u.directory AND m.id = u.id
LEFT JOIN items g ON g.directory = m.directory AND g.id = m.grp WHERE complete"""


def fold(name: str) -> str:  # As in Rollcall, width, case and normalisation form do not count.
    name = re.sub("[\xaf\u3000\u3131-\u3164\uff01-\uffee]", lambda c: normalize("NFKD", c[0]), name)
    return normalize("NFC", normalize("NFD", name).casefold())


def number(text: str) -> Any:  # A number that a float cannot hold is kept as text.
    return json.loads(text) if abs(float(text)) <= sys.float_info.max else text


def store(db: sqlite3.Connection, change: dict[str, Any]) -> None:
    if change["type"] == "Directory":  # A directory is sent only when it is deleted.
        db.execute("DELETE FROM items WHERE directory = :directory", change)
        db.execute("DELETE FROM members WHERE directory = :directory", change)
    elif change["type"] == "Member" and change.get("deleted"):
        db.execute("DELETE FROM members WHERE (directory,grp,id) = (:directory,:group,:id)", change)
    elif change["type"] == "Member":
        db.execute("REPLACE INTO members VALUES (:directory, :group, :id)", change)
    elif change.get("deleted"):  # The members of a deleted group are not sent one by one.
        db.execute("DELETE FROM items WHERE (directory, id) = (:directory, :id)", change)
        db.execute("DELETE FROM members WHERE (directory, grp) = (:directory, :id)", change)
    else:
        resource = change["resource"]
        key = fold(resource["userName"]) if change["type"] == "User" else None
        db.execute("REPLACE INTO items VALUES (?, ?, ?, ?)",
                   (change["directory"], change["id"], key, json.dumps(resource)))


def follow(db: sqlite3.Connection, url: str, token: str) -> None:
    while True:
        (cursor,) = db.execute("SELECT cursor FROM feed").fetchone()
        query = "view=scim" + (f"&since={cursor}&wait=30" if cursor else "")
        request = urllib.request.Request(f"{url.rstrip('/')}/directories/-/changes?{query}")
        if token:
            request.add_header("Authorization", f"Bearer {token}")
        try:
            with urllib.request.urlopen(request, timeout=45) as response:
                page = json.load(response, parse_int=number, parse_float=number)
        except (OSError, http.client.HTTPException, json.JSONDecodeError) as error:
            status = getattr(error, "code", 503)
            if status == 410:  # The cursor is too old, or the cluster was restored.
                db.executescript("BEGIN; DELETE FROM items; DELETE FROM members;"
                                 "UPDATE feed SET cursor = '', complete = 0; COMMIT")
            elif status < 500 and status != 429:
                sys.exit(f"{error}; check the URL, and set ROLLCALL_TOKEN to an unbound token")
            print(f"{error}; trying again", file=sys.stderr)
            time.sleep(1)
            continue
        with db:  # A page and its cursor are stored together, so a crash loses nothing.
            for change in page["changes"]:
                store(db, change)
            db.execute("UPDATE feed SET cursor = ?, complete = complete OR NOT ?",
                       (page["next"], page["more"]))


def ask(db: sqlite3.Connection, directory: str, user_name: str) -> dict[str, Any]:
    rows = db.execute(PERSON, (directory, fold(user_name))).fetchall()
    if not rows:
        sys.exit("the copy is not complete yet; let `follow` run, and ask again")
    return {"active": all(user and json.loads(user).get("active", True) for user, _ in rows),
            "groups": sorted(json.loads(group)["displayName"] for _, group in rows if group)}


if __name__ == "__main__":
    if (sys.argv[2:3], len(sys.argv)) not in ((["follow"], 4), (["ask"], 5)):
        sys.exit(__doc__)
    database = sqlite3.connect(sys.argv[1], timeout=60)
    database.executescript(SCHEMA)
    if sys.argv[2] == "follow":
        follow(database, sys.argv[3], os.environ.get("ROLLCALL_TOKEN", ""))
    print(json.dumps(ask(database, sys.argv[3], sys.argv[4]), ensure_ascii=False))
