"""The application of with-members.mjs in Python, with the statements of the Express guide."""
import json
from os import environ
from typing import Any
from wsgiref.types import StartResponse, WSGIEnvironment

import psycopg2
from rollcall_client import Account, Members, Row

OWNS = "SELECT 1 FROM domains WHERE org = %(org)s AND domain = substring(lower(%(of)s), '@(.*)')"
LIST = """
    SELECT id, CASE WHEN verified THEN email END, name, role = 'owner'
    FROM memberships JOIN logins ON id = login
    WHERE org = %(org)s AND (%(ids)s::int[] IS NULL OR id = ANY(%(ids)s::int[]))"""
ADD_LOGIN = """
    INSERT INTO logins (email, name, verified) VALUES (lower(%(email)s), %(name)s, true)
    ON CONFLICT DO NOTHING"""
FIND_LOGIN = "SELECT id FROM logins WHERE email = lower(%(email)s) AND verified"
PUT_MEMBER = """
    INSERT INTO memberships (org, login, role)
    SELECT %(org)s, id, coalesce(%(role)s, 'member') FROM logins WHERE id = %(id)s
    ON CONFLICT (org, login)
    DO UPDATE SET role = %(role)s WHERE %(role)s IS NOT NULL AND memberships.role <> 'owner'"""
RENAME = """
    UPDATE logins SET email = lower(%(email)s) WHERE id = %(id)s AND NOT EXISTS (
      SELECT FROM memberships WHERE login = %(id)s AND (org <> %(org)s OR role = 'owner')
    ) AND NOT EXISTS (SELECT FROM logins WHERE email = lower(%(email)s))"""


def query(db: Any, statement: str, **values: object) -> list[Any]:
    with db.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.fetchall() if cursor.description else []


def list_members(db: Any, org: str, ids: list[str] | None) -> list[Row]:
    return [Row(*row) for row in query(db, LIST, org=org, ids=ids and list(map(int, ids)))]


def create(db: Any, person: Account) -> int | None:
    if not query(db, OWNS, org=person.customer, of=person.email):
        return None
    query(db, ADD_LOGIN, email=person.email, name=person.name)
    found = query(db, FIND_LOGIN, email=person.email)
    return found[0][0] if found else None


def changed(db: Any, person: Account) -> None:
    member = {"org": person.customer, "id": person.id}
    if not person.open:
        query(db, "DELETE FROM memberships WHERE org = %(org)s AND login = %(id)s", **member)
        return
    role = None
    if person.roles is not None:
        role = "admin" if "admin" in person.roles else "member"
    query(db, PUT_MEMBER, **member, role=role)
    [(email,)] = query(db, "SELECT email FROM logins WHERE id = %(id)s", **member)
    if query(db, OWNS, **member, of=email) and query(db, OWNS, **member, of=person.email):
        query(db, RENAME, **member, email=person.email)


members = Members(
    environ["ROLLCALL_URL"],
    environ["ROLLCALL_TOKEN"],
    secret=environ["WEBHOOK_SECRET"],
    list=list_members,
    create=create,
    changed=changed,
)
connection = psycopg2.connect("")
members.migrate(connection)


def application(request: WSGIEnvironment, respond: StartResponse) -> list[bytes]:
    body = request["wsgi.input"].read()
    match request["PATH_INFO"]:
        case "/webhook":
            names = "ID", "TIMESTAMP", "SIGNATURE"
            headers = {f"webhook-{name.lower()}": request[f"HTTP_WEBHOOK_{name}"] for name in names}
            members.receive(connection, body, headers)
        case "/connect":
            for org in json.loads(body):
                settings = {"default_role": "member"}
                members.connect(connection, org, provider="okta", settings=settings)
        case "/catchUp":
            members.catch_up(connection)
    respond("204 No Content", [])
    return []
