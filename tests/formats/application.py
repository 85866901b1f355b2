#!/usr/bin/env -S python3 -B
"""Does for domains, announcements, reports and replaced groups what `probe` does for /users.

    application.py PORT STORE write 1|2   writes before the snapshot, or in the log after it
    application.py PORT STORE show        prints the answers that no later release may change

STORE/announcer has the application's `support` token.
"""
import json
import sys

from hooks import STORE, ask

TOKEN = STORE / "announcer"


def rehearse(name: str) -> None:
    """Of three announcements, one is withdrawn and one gives up its userName."""
    path, token = f"/directories/{name}", TOKEN.read_text()
    ask("POST", "/directories", {"name": name, "match": "externalId", "live": False})
    for user in "ann", "bob", "liz":
        ask("POST", path + "/users", {"name": user, "email": f"{user}@example.org"}, token)
    ask("DELETE", path + "/announcements/1", None, token)
    ask("POST", path + "/scim/v2/Users", {"userName": "elizabeth", "externalId": "k4"})
    ask("PUT", path + "/scim/v2/Users/4", {"userName": "liz@example.org", "externalId": "k4"})
    ask("PUT", path + "/report", {"connected": False}, token)


def provision(name: str) -> None:
    """A live directory gets a verified domain, a replaced group and an unconfirmed leaver."""
    path = f"/directories/{name}"
    ask("POST", "/directories", {"name": name, "match": "externalId"})
    ask("POST", path + "/domains", {"name": f"{name}.test"})
    ask("PATCH", f"{path}/domains/{name}.test", {"verified": True})
    ask("POST", path + "/scim/v2/Groups", {"displayName": "IT", "externalId": "first"})
    ask("PUT", path + "/mappings/g1", {"roles": ["north1:admin"]})
    ask("PUT", path + "/scim/v2/Groups/g1", {"displayName": "IT", "externalId": "second"})
    ask("POST", path + "/scim/v2/Users", {"userName": "ann", "externalId": "k1"})
    newest = ask("GET", path + "/report")["newest"]
    ask("PUT", path + "/report",
        {"connected": True, "sequence": newest, "remaining": 0, "unmanaged": 2})
    ask("DELETE", path + "/scim/v2/Users/1")


def write(number: str) -> None:
    if not TOKEN.exists():
        TOKEN.write_text(ask("POST", "/tokens", {"name": "app", "role": "support"})["token"])
    rehearse("announced" + number)
    provision("confirmed" + number)


def summary_of(path: str) -> dict[str, object]:
    announced = ask("GET", path + "/announcements", None, TOKEN.read_text())
    deletions = ask("GET", path + "/events?type=user.deleted")["events"]
    return {
        "announced": [user["email"] for user in announced],
        "withdrawn": [one["data"]["user"] for one in deletions if one["data"].get("withdrawn")],
        "verified": [one["name"] for one in ask("GET", path + "/domains") if one["verified"]],
        "replaced": [[one["group_name"], one["roles"]] for one in ask("GET", path)["warnings"]
                     if one["kind"] == "group_replaced"],
    }


def check_reports(number: str) -> None:
    """The reports are not printed, because a restore deletes them."""
    path = f"/directories/confirmed{number}"
    is_restored = any(one["kind"] == "restored" for one in ask("GET", path)["warnings"])
    report = ask("GET", path + "/report")
    ended = ask("GET", f"/directories/announced{number}/report")
    found = [ended["connected"], report["unmanaged"], bool(report["unconfirmed_since"])]
    assert found == ([None, None, False] if is_restored else [False, 2, True]), found


def show() -> None:
    for number in "12":
        check_reports(number)
        for name in "announced", "confirmed":
            print(name + number, json.dumps(summary_of(f"/directories/{name}{number}")))


commands = {"write": write, "show": show}
commands[sys.argv[3]](*sys.argv[4:])
