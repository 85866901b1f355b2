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

from rollcall_client import LoginRow, Members


def row_of(org, login, is_member):
    roles = {org: ["member"]} if is_member else {}
    return LoginRow(login, f"{login}@{org}.example", login, True, False, roles)


class Logins:
    """Stores only memberships. Every login exists, and has no credentials."""

    def members(self, db, org, ids):
        query, values = "SELECT login FROM memberships WHERE org = ?", [org]
        if ids is not None:
            query += " AND login IN (SELECT value FROM json_each(?))"
            values.append(json.dumps(list(ids)))
        return [row_of(org, login, True) for login, in db.execute(query, values)]

    def login(self, db, org, id):
        return row_of(org, id, self.members(db, org, [id]))

    def holders(self, db, org, email):
        return [email.partition("@")[0]]

    def add_member(self, db, org, id, roles):
        db.execute("INSERT INTO memberships VALUES (?, ?)", [org, id])

    def remove_member(self, db, org, id):
        db.execute("DELETE FROM memberships WHERE org = ? AND login = ?", [org, id])

    def ignore(self, *arguments):
        pass

    add_login = set_email = set_roles = end_credentials = ignore


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(members.webhook(database, body, self.headers))
        self.end_headers()


database = sqlite3.connect(sys.argv[1], timeout=60)
members = Members(environ["ROLLCALL_URL"], environ["ROLLCALL_TOKEN"],
                  secret=environ["WEBHOOK_SECRET"], logins=Logins(), roles=["member"])
match sys.argv[2:]:
    case "serve", address:
        database.execute("PRAGMA journal_mode = WAL")
        database.execute("CREATE TABLE memberships (org, login, PRIMARY KEY (org, login))")
        members.migrate(database)
        HTTPServer((address, 9100), Webhook).serve_forever()
    case "connect", customer:
        members.connect(database, customer)
    case "members", customer:
        for row in Logins().members(database, customer, None):
            print(row.id)
    case "status", customer:
        print(json.dumps(asdict(members.status(database, customer))))
    case _:
        sys.exit(__doc__)
