#!/usr/bin/env -S python3 -B
"""Does for connections, held groups, causes and a report's people what `probe` does for /users.

    connections.py PORT STORE write 1|2   writes before the snapshot, or in the log after it
    connections.py PORT STORE show        prints the answers that no later release may change
"""
import json
import sys
import urllib.request

from hooks import ADMIN, URL, Object, ask, show, wait_until

ROLE = "north1:admin"
REPORTED = [{"user": "2", "reason": "still_member"}, {"user": "1", "reason": "seat"}]
TOTALS = {"still_member": 1, "seat": 3}


def person(name: str, **more: object) -> Object:
    return {"userName": name, "externalId": "key-" + name, **more}


def connect(name: str) -> tuple[str, Object]:
    """Returns the path of a new directory, and the token with which its provider has sent users."""
    path = "/directories/" + name
    ask("POST", "/directories", {"name": name})
    token = ask("POST", "/tokens", {"name": "idp", "role": "write", "directory": name})
    for user in "ann", "bob", "cyd":
        ask("POST", path + "/scim/v2/Users", person(user), token["token"])
    return path, token


def map_if_unmapped(path: str) -> None:
    headers = {"Authorization": f"Bearer {ADMIN}", "Content-Type": "application/json",
               "If-None-Match": "*"}
    body = json.dumps({"roles": [ROLE]}).encode()
    urllib.request.urlopen(urllib.request.Request(URL + path, body, headers, method="PUT"))


def write_troubled(name: str) -> None:
    """Bob leaves, a second group "IT" is refused, and so is the deletion of Cyd."""
    path, token = connect(name)
    scim, secret = path + "/scim/v2", token["token"]
    group = {"displayName": "IT", "externalId": "first", "members": ["1"]}
    ask("POST", scim + "/Groups", group, secret)
    map_if_unmapped(path + "/mappings/g1")
    ask("PUT", scim + "/Users/2", person("bob", active=False), secret)
    ask("PUT", scim + "/Groups/g1", group | {"externalId": "second"}, secret, 409)
    ask("PATCH", path, {"frozen": True})
    ask("DELETE", scim + "/Users/3", None, secret, 429)
    ask("PATCH", path, {"frozen": False})
    wait_until(lambda: ask("GET", path + "/connection")["people"], "the refused removal")
    ask("PUT", path + "/report",
        {"connected": True, "sequence": ask("GET", path + "/report")["newest"], "remaining": 1,
         "unmanaged": 0, "people": REPORTED, "totals": TOTALS})


def write_blocked(name: str) -> None:
    path, token = connect(name)
    ask("DELETE", f"/tokens/{token['id']}")
    ask("GET", path + "/scim/v2/Users/1", None, token["token"], 401)
    wait_until(lambda: ask("GET", path + "/connection")["block"], "the block")


def write(number: str) -> None:
    write_troubled("troubled" + number)
    write_blocked("blocked" + number)
    path, _ = connect("closed" + number)
    ask("POST", path + "/close")


def check_report(path: str) -> None:
    """The report is not printed, because a restore deletes it."""
    is_restored = any(one["kind"] == "restored" for one in ask("GET", path)["warnings"])
    report = ask("GET", path + "/report")
    people = [{"user": one["user"], "reason": one["reason"]} for one in report["people"]]
    assert [people, report["totals"]] == ([[], {}] if is_restored else [REPORTED, TOTALS]), report


def show_directory(path: str) -> None:
    directory, connection = ask("GET", path), ask("GET", path + "/connection")
    show(directory, "name match closed")
    show(connection, "block token wrote")
    for user in connection["people"]:
        show(user, "id lost")
    for warning in directory["warnings"]:
        if warning["kind"] == "group_replaced":
            show(warning, "kind group_name")
    for event in ask("GET", path + "/events")["events"]:
        if event["type"].startswith("user.") and "cause" in event["data"]:
            print(event["type"], json.dumps(event["data"]["cause"]))


def show_all() -> None:
    for number in "12":
        check_report("/directories/troubled" + number)
        for name in "troubled", "blocked", "closed":
            show_directory(f"/directories/{name}{number}")


commands = {"write": write, "show": show_all}
commands[sys.argv[3]](*sys.argv[4:])
