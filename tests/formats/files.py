#!/usr/bin/env -S python3 -B
"""Does for a customer's files what tests/formats/probe does for /users.

    files.py PORT STORE write 1|2   writes before the snapshot, or in the log after it
    files.py PORT STORE show        prints the answers that no later release may change
    files.py PORT STORE resume      the next nightly file is read with the confirmed settings
"""
import json
import sys
import time
import urllib.request

from hooks import ADMIN, URL, Object, ask, show

#: No column is found by its name alone, so each file needs the settings that were confirmed.
SETTINGS = "columns=externalId=Badge,groups=Site&statuses=X=inactive&dates=dmy"
STAFF = range(1, 31)


def roster(leavers: set[int]) -> bytes:
    rows = [f"{n},Person {n},p{n}@example.org,Site {n % 3},{'X' if n in leavers else 'Active'}\n"
            for n in STAFF]
    return "".join(["Badge,Name,Email,Site,Status\n", *rows]).encode()


def upload(method: str, path: str, file: bytes) -> Object:
    headers = {"Authorization": f"Bearer {ADMIN}", "Content-Type": "text/csv"}
    request = urllib.request.Request(URL + path, file, headers, method=method)
    answer: Object = json.load(urllib.request.urlopen(request))
    return answer


def inactive(path: str) -> set[int]:
    users = ask("GET", path + "/scim/v2/Users")["Resources"]
    return {int(user["externalId"]) for user in users if not user["active"]}


def write(number: str) -> None:
    """The first file is confirmed, and an unattended one deactivates person 7."""
    path = f"/directories/files{number}"
    ask("POST", "/directories", {"name": f"files{number}", "match": "externalId"})
    plan = upload("POST", f"{path}/source/preview?{SETTINGS}", roster(set()))["plan"]
    upload("PUT", f"{path}/source/file?{SETTINGS}&confirm={plan}", roster(set()))
    upload("PUT", f"{path}/source/file", roster({7}))
    assert inactive(path) == {7}
    if ask("GET", path + "/source").get("keeps_last_days"):
        write_last_days(f"days{number}")


def write_last_days(name: str) -> None:
    """The node deactivates person 1 by its last day, and person 3 by an approval."""
    path = "/directories/" + name
    ask("POST", "/directories", {"name": name, "match": "externalId"})
    ids = [ask("POST", path + "/scim/v2/Users", {"userName": f"p{n}", "externalId": str(n)})["id"]
           for n in (1, 2, 3, 4)]
    run = ask("POST", path + "/source/runs", {"type": "file"})["run"]
    # The nodes that write a sample run a century ahead, and the second day must lie beyond that.
    days = [[int(ids[0]), 1], [int(ids[1]), 9_000_000_000]]
    ask("PUT", path + "/source/last-days", {"run": run, "last_days": days})
    hold = {"id": "a", "users": 1, "items": [ids[2]], "others": 1, "questions": [ids[3]]}
    ask("PUT", f"{path}/source/runs/{run}", {"users": 3, "held": hold})
    ask("POST", path + "/source/run", {"approve": "a"})
    deadline = time.monotonic() + 60
    while inactive(path) != {1, 3}:
        assert time.monotonic() < deadline, "the node has not deactivated them"
        time.sleep(0.1)


def show_sources() -> None:
    for path in ("/directories/files1", "/directories/files2"):
        show(ask("GET", path + "/source"), "type every")
        show(ask("GET", path), "users active_users groups")
        print(sorted(inactive(path)))
    for directory in ask("GET", "/directories"):
        if directory["name"] in ("days1", "days2"):
            path = "/directories/" + directory["name"]
            show(ask("GET", path + "/source/last-days"), "last_days lapsed")
            show(ask("GET", path + "/source")["held"], "users questions")


def resume() -> None:
    for path in ("/directories/files1", "/directories/files2"):
        if ask("GET", path + "/source")["paused"]:  # A restore has paused it.
            ask("POST", path + "/source/run")
        upload("PUT", f"{path}/source/file", roster({7, 9}))
        assert inactive(path) == {7, 9}


commands = {"write": write, "show": show_sources, "resume": resume}
commands[sys.argv[3]](*sys.argv[4:])
