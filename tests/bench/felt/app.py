"""The application of app.mjs with the Python library: `app.py PORT`.

It runs the Express guide's statements for each person, so that all sides fill the same tables.
"""
import json
import os
import sys
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import psycopg2
from rollcall_client import Account, Group, Rollcall

CUSTOMER = os.environ["CUSTOMER"]
CHANGED = """
    WITH updated AS (
      UPDATE accounts SET email = %(email)s, roles = coalesce(%(roles)s, roles) WHERE id = %(id)s
    ), removed AS (
      DELETE FROM team_members USING teams WHERE account = %(id)s AND team = teams.id
      AND group_id IS NOT NULL AND group_id <> ALL(%(groups)s)
    )
    INSERT INTO team_members SELECT %(id)s, id FROM teams
    WHERE customer = %(customer)s AND group_id = ANY(%(groups)s) ON CONFLICT DO NOTHING"""


def execute(db: Any, statement: str, *values: object) -> Any:
    with db.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.fetchone()[0] if cursor.description else None


def create(db: Any, account: Account) -> int:
    return execute(db, "INSERT INTO accounts (customer) VALUES (%s) RETURNING id", account.customer)


def fields_of(account: Account) -> dict[str, object]:
    return {
        "id": int(account.id),
        "customer": account.customer,
        "email": account.email,
        "roles": account.roles,
    }


def changed(db: Any, account: Account) -> None:
    with db.cursor() as cursor:
        cursor.execute(CHANGED, fields_of(account) | {"groups": account.groups})


def group(db: Any, team: Group) -> None:
    insert = "INSERT INTO teams (customer, group_id, name) VALUES (%s, %s, %s)"
    execute(db, insert, team.customer, team.id, team.name)


def failed(error: Exception, subject: Account | Group) -> None:
    raise error


rollcall = Rollcall(
    os.environ["ROLLCALL_URL"],
    os.environ["ROLLCALL_TOKEN"],
    secret=os.environ["WEBHOOK_SECRET"],
    tickets=True,
    provision=True,
    create=create,
    changed=changed,
    group=group,
    failed=failed,
)


def account_of(db: Any, ticket: str) -> dict[str, object] | None:
    """The directory sets everybody's roles here, so the guide would read no row of its own."""
    account = rollcall.valid(db, ticket)
    return fields_of(account) if account else None


def await_refusal(db: Any, ticket: str) -> int:
    checks = 1
    while account_of(db, ticket):
        time.sleep(0.001)
        checks += 1
    return checks


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        with closing(psycopg2.connect("")) as self.db:
            self.db.autocommit = True
            super().handle()

    @contextmanager
    def atomic(self) -> Iterator[None]:
        """As in Django, the connection has a transaction only within this block."""
        self.db.autocommit = False
        with self.db:
            yield
        self.db.autocommit = True

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        results = []
        if self.path == "/webhook":
            with self.atomic():
                rollcall.receive(self.db, body, self.headers)
        else:
            results = [self.call(argument) for argument in json.loads(body)]
        answer = json.dumps(results).encode()
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    def call(self, argument: Any) -> object:
        match self.path:
            case "/accountOf":
                return account_of(self.db, argument)
            case "/awaitRefusal":
                return await_refusal(self.db, argument)
            case "/admit":
                with self.atomic():
                    return rollcall.admit(self.db, CUSTOMER, argument).ticket
            case "/catchUp":
                return rollcall.catch_up(self.db, argument, transaction=self.atomic)
            case "/connect":
                return rollcall.connect(
                    self.db, argument["customer"], **argument["options"], transaction=self.atomic
                )
        raise ValueError(f"{self.path} is not a verb.")


with closing(psycopg2.connect("")) as connection, connection:
    rollcall.migrate(connection)
ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
