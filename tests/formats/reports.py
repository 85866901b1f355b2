#!/usr/bin/env -S python3 -B
"""Does for reported sign-ins, `cut_off` and `provider` what tests/formats/probe does for /users.

    reports.py PORT STORE write 1|2   writes before the snapshot, or in the log after it
    reports.py PORT STORE show        prints the answers that no later release may change
"""
import json
import sys

from hooks import Object, ask, wait_until

KINDS = "sign_ins", "cut_off"


def warnings_of(path: str) -> list[Object]:
    return [{key: warning.get(key) for key in ("kind", "since", "users", "cause", "reason")}
            for warning in ask("GET", path)["warnings"] if warning["kind"] in KINDS]


def add_warnings(name: str) -> str:
    """Creates a directory that warns of both kinds, and returns its path."""
    path = f"/directories/{name}"
    users = path + "/scim/v2/Users"
    ask("POST", "/directories", {"name": name, "match": "externalId", "provider": "okta"})
    token = ask("POST", "/tokens", {"name": "okta", "role": "write", "directory": name})
    ask("POST", users, {"userName": "ann@example.org", "externalId": "k1"}, token["token"])
    ask("PATCH", path, {"live": True})
    ask("GET", path + "/access?missed=no_claim&hint=ann@example.org")
    wait_until(lambda: warnings_of(path), "sign_ins")
    ask("DELETE", f"/tokens/{token['id']}")
    ask("GET", users, None, token["token"], 401)
    wait_until(lambda: len(warnings_of(path)) == len(KINDS), "cut_off")
    return path


def write(number: str) -> None:
    add_warnings("reported" + number)

    path = add_warnings("cancelled" + number)
    for kind in KINDS:
        ask("DELETE", f"{path}/warnings/{kind}")

    # Before format 10, /users ignored `active`. A replay of these entries must ignore it too.
    ask("PATCH", path + "/users/1", {"name": "patched", "active": False})
    ask("PUT", path + "/users/1", {"name": "put", "active": False})


def show() -> None:
    for number in "12":
        for name in "reported", "cancelled":
            path = f"/directories/{name}{number}"
            print(path, json.dumps({"provider": ask("GET", path)["provider"],
                                    "reports": ask("GET", path + "/sign-ins"),
                                    "warnings": warnings_of(path),
                                    "allowed": ask("GET", path + "/access?id=1")["allowed"]}))


commands = {"write": write, "show": show}
commands[sys.argv[3]](*sys.argv[4:])
