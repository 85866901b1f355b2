#!/usr/bin/env -S python3 -B
"""Does for a customer's files what tests/formats/probe does for /users.

    files.py PORT STORE write 1|2   writes before the snapshot, or in the log after it
    files.py PORT STORE show        prints the answers that no later release may change
    files.py PORT STORE resume      the next nightly file is read with the confirmed settings
    files.py PORT STORE confirm     the same after a restore, when a file needs a confirmation
"""
import json
import sys
import urllib.request

from hooks import ADMIN, URL, Object, ask, show

#: No column is found by its name alone, so each file needs the settings that were confirmed.
SETTINGS = "columns=externalId=Badge,groups=Site&statuses=X=inactive&dates=dmy"
PATHS = ["/directories/files1", "/directories/files2"]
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


def send_confirmed(path: str, file: bytes, settings: str = "") -> None:
    plan = upload("POST", f"{path}/source/preview?{settings}", file)["plan"]
    upload("PUT", f"{path}/source/file?confirm={plan}&{settings}".rstrip("&"), file)


def inactive(path: str) -> set[int]:
    users = ask("GET", path + "/scim/v2/Users")["Resources"]
    return {int(user["externalId"]) for user in users if not user["active"]}


def write(number: str) -> None:
    """The first file is confirmed, and an unattended one deactivates person 7."""
    path = f"/directories/files{number}"
    ask("POST", "/directories", {"name": f"files{number}", "match": "externalId"})
    send_confirmed(path, roster(set()), SETTINGS)
    upload("PUT", f"{path}/source/file", roster({7}))
    assert inactive(path) == {7}


def show_sources() -> None:
    for path in PATHS:
        show(ask("GET", path + "/source"), "type every")
        show(ask("GET", path), "users active_users groups")
        print(sorted(inactive(path)))


def resume() -> None:
    for path in PATHS:
        upload("PUT", f"{path}/source/file", roster({7, 9}))
        assert inactive(path) == {7, 9}


def confirm() -> None:
    for path in PATHS:
        send_confirmed(path, roster({7, 9}))
        assert inactive(path) == {7, 9}


commands = {"write": write, "show": show_sources, "resume": resume, "confirm": confirm}
commands[sys.argv[3]](*sys.argv[4:])
