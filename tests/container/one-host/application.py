#!/usr/bin/env -S python3 -B
"""A vendor's application with `Members` on SQLite. A login's id is its email's local part.

    application.py DATABASE serve ADDRESS | connect CUSTOMER | members CUSTOMER | status CUSTOMER
"""
import json
import sqlite3
import sys
from dataclasses import asdict
from http.server import BaseHTTPRequestHandler, HTTPServer
from os import environ

from rollcall_client import Members, Row


def list_members(db, org, ids):
    query, values = "SELECT login FROM memberships WHERE org = ?", [org]
    if ids is not None:
        query += " AND login IN (SELECT value FROM json_each(?))"
        values.append(json.dumps(list(ids)))
    return [Row(login, f"{login}@{org}.example", login) for login, in db.execute(query, values)]


def create(db, person):
    return person.email.partition("@")[0]


def changed(db, person):
    key = person.customer, person.id
    if person.open:
        db.execute("INSERT OR IGNORE INTO memberships VALUES (?, ?)", key)
    else:
        db.execute("DELETE FROM memberships WHERE org = ? AND login = ?", key)


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(members.webhook(database, body, self.headers))
        self.end_headers()


database = sqlite3.connect(sys.argv[1], timeout=60)
members = Members(environ["ROLLCALL_URL"], environ["ROLLCALL_TOKEN"],
                  secret=environ["WEBHOOK_SECRET"],
                  list=list_members, create=create, changed=changed)
match sys.argv[2:]:
    case "serve", address:
        database.execute("PRAGMA journal_mode = WAL")
        database.execute("CREATE TABLE memberships (org, login, PRIMARY KEY (org, login))")
        members.migrate(database)
        HTTPServer((address, 9100), Webhook).serve_forever()
    case "connect", customer:
        members.connect(database, customer, provider="okta")
    case "members", customer:
        for row in list_members(database, customer, None):
            print(row.id)
    case "status", customer:
        print(json.dumps(asdict(members.status(database, customer))))
    case _:
        sys.exit(__doc__)
