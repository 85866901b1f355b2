#!/usr/bin/env -S python3 -B
"""Does for declared attributes, managers, full names and clues what `probe` does for /users.

    profiles.py PORT STORE write 1|2   writes before the snapshot, or in the log after it
    profiles.py PORT STORE show        prints the answers that no later release may change

The node must run with STORE/attributes as its ROLLCALL_ATTRIBUTES.
"""
import json
import sys

from hooks import Object, ask, wait_until

ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
CUSTOM = "urn:ietf:params:scim:schemas:extension:custom:2.0:User"


def clues_of(path: str) -> list[Object]:
    return [{key: refusal.get(key) for key in ("status", "clue")}
            for refusal in ask("GET", path + "/refusals")]


def write(number: str) -> None:
    """Ann reports to Bo, whose displayName repeats an email. Cy's manager is unknown."""
    name = "managed" + number
    path = f"/directories/{name}"
    users = path + "/scim/v2/Users"
    ask("POST", "/directories", {"name": name, "match": "externalId"})
    token = ask("POST", "/tokens", {"name": "okta", "role": "write", "directory": name})["token"]
    ask("POST", users, {"userName": "bo@example.org", "displayName": "bo@example.org",
                        "name": {"givenName": "Bo", "familyName": "Ss"}, "externalId": "k1",
                        ENTERPRISE: {"employeeNumber": "E-1"}}, token)
    for user, key, manager in ("ann", "k2", "E-1"), ("cy", "k3", "E-9"):
        ask("POST", users, {"userName": user, "externalId": key, CUSTOM: {"badge": "B-" + key},
                            ENTERPRISE: {"costCenter": "4130", "manager": {"value": manager}}},
            token)
    ask("PATCH", path, {"manager_by": "employeeNumber"})
    ask("POST", users, {"userName": "anna", "externalId": "k2"}, token, 409)
    wait_until(lambda: clues_of(path), "a refusal")


def summary_of(profile: Object) -> Object:
    manager = profile["manager"] and {key: profile["manager"][key] for key in ("sent", "id")}
    return {"id": profile["id"], "attributes": profile["attributes"], "manager": manager}


def show() -> None:
    for number in "12":
        path = f"/directories/managed{number}"
        print(path, json.dumps({
            "manager_by": ask("GET", path)["manager_by"],
            "names": [user["name"] for user in ask("GET", path + "/users")],
            "profiles": [summary_of(one) for one in ask("GET", path + "/profiles")["users"]],
            "clues": clues_of(path)}))


commands = {"write": write, "show": show}
commands[sys.argv[3]](*sys.argv[4:])
