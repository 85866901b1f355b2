"""Runs "Ask at each request" in docs/guides/mirror.md."""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest

from harness import down, shell, up
from scim import same
from vendor import ask

pytestmark = [pytest.mark.slow, pytest.mark.needs("mirror")]

GUIDE = Path(__file__).resolve().parents[2] / "docs/guides/mirror.md"
CODE = re.search(r"<\?php // access.php\n(.*?)```", GUIDE.read_text(), re.S)[1]
CALL = """
try {
    echo json_encode(access($argv[1], $argv[2])['roles'] ?? 'refused');
} catch (RuntimeException) {
    echo '"unavailable"';
}
"""
BIRCH = "/directories/birch"


def access(key, customer="birch"):
    return json.loads(subprocess.check_output(["php", "-r", CODE + CALL, "--", customer, key]))


def token(**fields):
    return ask(201, "POST", "/tokens", {"name": "test", **fields})["token"]


def user(key, active):
    schemas = ["urn:ietf:params:scim:schemas:core:2.0:User"]
    return {"schemas": schemas, "userName": key, "externalId": key, "active": active}


def assign(provider, key):
    return ask(201, "POST", f"{BIRCH}/scim/v2/Users", user(key, True), provider)


def set_active(provider, who, active):
    ask(200, "PUT", f"{BIRCH}/scim/v2/Users/{who['id']}", user(who["externalId"], active), provider)


@pytest.fixture(scope="module")
def provider(cluster):
    """Connects the customer, and returns the headers of its identity provider."""
    ask(201, "POST", "/roles", {"name": "editor"})
    ask(201, "POST", "/directories",
        {"name": "birch", "match": "externalId", "default_role": "editor"})
    os.environ["ROLLCALL_URL"] = f"http://127.0.0.1:{os.environ['P']}"
    os.environ["ROLLCALL_READ_TOKEN"] = token(role="read")
    return {"Authorization": "Bearer " + token(role="write", directory="birch")}


def test_only_an_assigned_person_enters(provider):
    key = "auth0|a+b&c=é"
    same(access(key), "refused")
    assign(provider, key)
    same(access(key), ["editor"])
    same([access(key.upper()), access(key, "unknown")], ["refused", "refused"])


def test_a_leaver_is_refused_although_the_status_is_200(provider):
    leaver = assign(provider, "leaver")
    set_active(provider, leaver, False)
    same(ask(200, "GET", f"{BIRCH}/access?externalId=leaver")["allowed"], False)
    same(access("leaver"), "refused")
    set_active(provider, leaver, True)
    same(access("leaver"), ["editor"])


def test_a_restore_readmits_only_those_whom_the_provider_sends_again(provider):
    stayer = assign(provider, "stayer")
    leaver = assign(provider, "late")
    shell('"$ROLLCALL_BIN"/rollcallctl backup $D/backup --socket $D/node-1/raft.sock')
    set_active(provider, leaver, False)

    down()
    shell("mv $D/node-1 $D/lost && mkdir $D/node-1")
    shell('"$ROLLCALL_BIN"/rollcallctl restore $D/backup --dir $D/node-1/wal --cluster restored')
    up("NODES=1;")
    same(access("stayer"), "refused")
    set_active(provider, stayer, True)
    same([access("stayer"), access("late")], [["editor"], "refused"])


def test_an_outage_admits_nobody(provider):
    assign(provider, "patient")
    down()
    try:
        same(access("patient"), "unavailable")
    finally:
        up()
