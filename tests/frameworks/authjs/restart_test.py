"""An application on Drizzle and postgres.js takes a customer live, and outlasts two restarts."""

import os
import subprocess

import psycopg2

from example import HERE
from postgres import Server, postgres, query
from waiting import wait_until
from web import bearer, send

USERS = "/directories/maple/scim/v2/Users"


def call(method: str, path: str, body: dict, token: str | None = None) -> dict:
    answer = send(int(os.environ["P"]), method, path, body, bearer(token))
    assert answer.status < 300, answer
    return answer.json


def await_members(*names: str) -> None:
    members = "SELECT split_part(email, '@', 1) FROM people ORDER BY 1"
    wait_until(lambda: query(members) == list(names))


def play(server: Server) -> None:
    token = call("POST", "/tokens", {"name": "idp", "role": "write", "directory": "maple"})["token"]
    ids = {}
    for name in "ann", "bad", "bob", "eve":
        user = {"userName": f"{name}@maple.example", "externalId": name}
        ids[name] = call("POST", USERS, user, token)["id"]

    def deactivate(name: str) -> None:
        patch = {"Operations": [{"op": "replace", "path": "active", "value": False}]}
        call("PATCH", f"{USERS}/{ids[name]}", patch, token)

    call("PATCH", "/directories/maple", {"live": True})
    await_members("ann", "bob", "eve")

    server.restart()
    deactivate("ann")
    await_members("bob", "eve")

    # The second restart interrupts the callback that removes Bob.
    blocker = psycopg2.connect("")
    blocker.cursor().execute("SELECT FROM people FOR UPDATE")
    deactivate("bob")
    blocked = "SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query ~ '^delete'"
    wait_until(lambda: query(blocked))
    server.restart()
    await_members("eve")


def test_the_application_outlasts_two_restarts(cluster) -> None:
    with postgres() as server:
        query("""CREATE TABLE people (email text PRIMARY KEY CHECK (email !~ '^bad'));
            INSERT INTO people (email)
            VALUES ('ann@maple.example'), ('unassigned@maple.example')""")
        command = ["node", HERE / "starter.js"]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as application:
            try:
                assert application.stdout.readline() == b"ready\n"
                play(server)
                assert application.poll() is None
            finally:
                application.kill()
