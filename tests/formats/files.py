#!/usr/bin/env -S python3 -B
"""Does for a customer's files what tests/formats/probe does for /users.

    files.py PORT STORE write 1|2   writes before the snapshot, or in the log after it
    files.py PORT STORE show        prints the answers that no later release may change
    files.py PORT STORE resume      the next nightly file is read with the confirmed settings
"""
import json
import sys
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


def show_sources() -> None:
    for path in ("/directories/files1", "/directories/files2"):
        show(ask("GET", path + "/source"), "type every")
        show(ask("GET", path), "users active_users groups")
        print(sorted(inactive(path)))


def resume() -> None:
    for path in ("/directories/files1", "/directories/files2"):
        if ask("GET", path + "/source")["paused"]:  # A restore has paused it.
            ask("POST", path + "/source/run")
        upload("PUT", f"{path}/source/file", roster({7, 9}))
        assert inactive(path) == {7, 9}


commands = {"write": write, "show": show_sources, "resume": resume}
commands[sys.argv[3]](*sys.argv[4:])
