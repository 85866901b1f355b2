"""The application of with-members.mjs in Python, with the statements of the Express guide."""
import json
from os import environ
from typing import Any
from wsgiref.types import StartResponse, WSGIEnvironment

import psycopg2
from rollcall_client import Account, Members, Owns, Row

LIST = """
    SELECT id, CASE WHEN verified THEN email END, name, role = 'owner'
    FROM memberships JOIN logins ON id = login
    WHERE org = %(org)s AND (%(ids)s::int[] IS NULL OR id = ANY(%(ids)s::int[]))"""
ADD_LOGIN = """
    INSERT INTO logins (email, name, verified) VALUES (lower(%(email)s), %(name)s, true)
    ON CONFLICT DO NOTHING"""
FIND_LOGIN = "SELECT id FROM logins WHERE email = lower(%(email)s) AND verified"
FIND_MEMBER = """
    SELECT email, role FROM logins
    LEFT JOIN memberships ON org = %(org)s AND login = id WHERE id = %(id)s"""
PUT_MEMBER = """
    INSERT INTO memberships (org, login, role) VALUES (%(org)s, %(id)s, %(role)s)
    ON CONFLICT (org, login)
    DO UPDATE SET role = %(role)s WHERE %(is_live)s AND memberships.role <> 'owner'"""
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


def create(db: Any, person: Account, owns: Owns) -> int | None:
    if not owns(person.email):
        return None
    query(db, ADD_LOGIN, email=person.email, name=person.name)
    found = query(db, FIND_LOGIN, email=person.email)
    return found[0][0] if found else None


def changed(db: Any, person: Account, owns: Owns) -> None:
    member = {"org": person.customer, "id": person.id}
    if not person.open:
        query(db, "DELETE FROM memberships WHERE org = %(org)s AND login = %(id)s", **member)
        return
    found = query(db, FIND_MEMBER, **member)
    if not found:
        return
    [(email, old_role)] = found
    role = "admin" if "admin" in (person.roles or []) else "member"
    if not old_role or (person.roles is not None and old_role != role):
        query(db, PUT_MEMBER, **member, role=role, is_live=person.roles is not None)
    if email == (person.email or "").lower():
        return
    if owns(email) and owns(person.email):
        query(db, RENAME, **member, email=person.email)


members = Members(
    environ["ROLLCALL_URL"],
    environ["ROLLCALL_TOKEN"],
    secret=environ["WEBHOOK_SECRET"],
    domains=True,
    report=True,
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
            members.catch_up(connection, *json.loads(body))
    respond("204 No Content", [])
    return []
