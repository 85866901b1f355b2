"""The application of with-members.mjs in Python, with the statements of the Express guide."""
import json
from os import environ
from typing import Any
from wsgiref.types import StartResponse, WSGIEnvironment

import psycopg2
from rollcall_client import LoginRow, Members

MEMBERS = """
    SELECT id, email, name, verified, staff, json_build_object(org, ARRAY[role])
    FROM memberships JOIN logins ON id = login
    WHERE org = %(org)s AND (%(ids)s::int[] IS NULL OR id = ANY(%(ids)s::int[]))"""
LOGIN = """
    SELECT id, email, name, verified, staff,
      (SELECT coalesce(json_object_agg(org, ARRAY[role]), '{}') FROM memberships WHERE login = id)
    FROM logins WHERE id = %(id)s AND coalesce(email, '') NOT LIKE '%%@former.invalid'"""
HOLDERS = "SELECT id FROM logins WHERE lower(email) = lower(%(email)s)"
ADD_LOGIN = """
    INSERT INTO logins (email, name, verified) VALUES (%(email)s, %(name)s, true) RETURNING id"""
SET_EMAIL = "UPDATE logins SET email = %(email)s, verified = true WHERE id = %(id)s"
END_CREDENTIALS = """
    WITH ended AS (DELETE FROM sessions WHERE login = %(id)s)
    UPDATE logins SET password = NULL WHERE id = %(id)s"""
ADD_MEMBER = "INSERT INTO memberships (org, login, role) VALUES (%(org)s, %(id)s, %(role)s)"
SET_ROLES = """
    UPDATE memberships SET role = %(new)s
    WHERE org = %(org)s AND login = %(id)s AND role = %(old)s"""
REMOVE_MEMBER = "DELETE FROM memberships WHERE org = %(org)s AND login = %(id)s"


def query(db: Any, statement: str, **values: object) -> list[Any]:
    with db.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.fetchall() if cursor.description else []


class Store:
    def members(self, db: Any, org: str, ids: list[str] | None) -> list[LoginRow]:
        rows = query(db, MEMBERS, org=org, ids=ids and list(map(int, ids)))
        return [LoginRow(*row) for row in rows]

    def login(self, db: Any, org: str, id: str) -> LoginRow | None:
        return next((LoginRow(*row) for row in query(db, LOGIN, id=id)), None)

    def holders(self, db: Any, org: str, email: str) -> list[int]:
        return [id for id, in query(db, HOLDERS, email=email)]

    def add_login(self, db: Any, org: str, email: str, name: str | None) -> int:
        return query(db, ADD_LOGIN, email=email, name=name)[0][0]

    def set_email(self, db: Any, org: str, id: str, email: str) -> None:
        query(db, SET_EMAIL, id=id, email=email)

    def end_credentials(self, db: Any, org: str, id: str) -> None:
        query(db, END_CREDENTIALS, id=id)

    def add_member(self, db: Any, org: str, id: str, roles: list[str]) -> None:
        query(db, ADD_MEMBER, org=org, id=id, role=roles[0])

    def set_roles(self, db: Any, org: str, id: str, old: list[str], new: list[str]) -> None:
        query(db, SET_ROLES, org=org, id=id, old=old[0], new=new[0])

    def remove_member(self, db: Any, org: str, id: str) -> None:
        query(db, REMOVE_MEMBER, org=org, id=id)


members = Members(
    environ["ROLLCALL_URL"],
    environ["ROLLCALL_TOKEN"],
    secret=environ["WEBHOOK_SECRET"],
    logins=Store(),
    roles=["admin", "member"],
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
