#!/usr/bin/env -S python3 -B
"""Does for repeated SCIM writes, and for a change of provider, what `probe` does for /users.

    switches.py PORT STORE write 1|2   writes before the snapshot, or in the log after it
    switches.py PORT STORE show        prints the answers that no later release may change
"""
import json
import sys

from hooks import ask

#: Releasing the external IDs resets the first two values of `manager_by`, and keeps the third.
MANAGER_BY = ["id", "employeeNumber", "userName"]


def path_of(manager_by: str, number: str) -> str:
    return f"/directories/by-{manager_by.lower()}{number}"


def write(number: str) -> None:
    """A provider sends Bo twice without a change, and then the external IDs are released."""
    bo = {"userName": "bo@example.org", "displayName": "bo@example.org",
          "name": {"givenName": "Bo", "familyName": "Ss"}, "externalId": "k1"}
    for manager_by in MANAGER_BY:
        path = path_of(manager_by, number)
        ask("POST", "/directories", {"name": path.rpartition("/")[2], "match": "externalId"})
        ask("PATCH", path, {"manager_by": manager_by})
        user = ask("POST", path + "/scim/v2/Users", bo)
        ask("PUT", f"{path}/scim/v2/Users/{user['id']}", bo)
        ask("POST", path + "/release-keys")


def show() -> None:
    for path in (path_of(manager_by, number) for number in "12" for manager_by in MANAGER_BY):
        users = ask("GET", path + "/scim/v2/Users")["Resources"]
        print(path, json.dumps({
            "manager_by": ask("GET", path)["manager_by"],
            "names": [user["name"] for user in ask("GET", path + "/users")],
            "versions": [user["meta"]["version"] for user in users]}))


commands = {"write": write, "show": show}
commands[sys.argv[3]](*sys.argv[4:])
