#!/usr/bin/python3 -B
# test: mirror/the_guide_asks_at_each_request needs=mirror
"""Runs "Ask at each request" in docs/guides/mirror.md. The last two cases stop the cluster."""

import json
import os
import re
import subprocess
from pathlib import Path

from harness import down, passes, report, shell, up
from scim import same
from vendor import ask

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


def assign(key):
    return ask(201, "POST", f"{BIRCH}/scim/v2/Users", user(key, True), PROVIDER)


def set_active(who, active):
    ask(200, "PUT", f"{BIRCH}/scim/v2/Users/{who['id']}", user(who["externalId"], active), PROVIDER)


def only_an_assigned_person_enters():
    key = "auth0|a+b&c=é"
    same(access(key), "refused")
    assign(key)
    same(access(key), ["editor"])
    same([access(key.upper()), access(key, "unknown")], ["refused", "refused"])


def a_leaver_is_refused_although_the_status_is_200():
    leaver = assign("leaver")
    set_active(leaver, False)
    same(ask(200, "GET", f"{BIRCH}/access?externalId=leaver")["allowed"], False)
    same(access("leaver"), "refused")
    set_active(leaver, True)
    same(access("leaver"), ["editor"])


def a_restore_readmits_only_those_whom_the_provider_sends_again():
    stayer = assign("stayer")
    leaver = assign("late")
    shell('"$ROLLCALL_BIN"/rollcallctl backup $D/backup --socket $D/node-1/raft.sock')
    set_active(leaver, False)

    down()
    shell("mv $D/node-1 $D/lost && mkdir $D/node-1")
    shell('"$ROLLCALL_BIN"/rollcallctl restore $D/backup --dir $D/node-1/wal --cluster restored')
    up("NODES=1;")
    same(access("stayer"), "refused")
    set_active(stayer, True)
    same([access("stayer"), access("late")], [["editor"], "refused"])


def an_outage_admits_nobody():
    assign("patient")
    down()
    same(access("patient"), "unavailable")


ask(201, "POST", "/roles", {"name": "editor"})
ask(201, "POST", "/directories", {"name": "birch", "match": "externalId", "default_role": "editor"})
os.environ["ROLLCALL_URL"] = f"http://127.0.0.1:{os.environ['P']}"
os.environ["ROLLCALL_READ_TOKEN"] = token(role="read")
PROVIDER = {"Authorization": "Bearer " + token(role="write", directory="birch")}
CASES = [
    only_an_assigned_person_enters,
    a_leaver_is_refused_although_the_status_is_200,
    a_restore_readmits_only_those_whom_the_provider_sends_again,
    an_outage_admits_nobody,
]
report([passes(case, list) for case in CASES])
