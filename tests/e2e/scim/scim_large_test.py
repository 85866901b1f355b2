"""Clients with large groups, and with users in many groups."""
import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from scim import FRONT, USER, Directory, Object, patch_body, path_of, refs, request, same
from waiting import wait_until

pytestmark = pytest.mark.slow

STACK = Path(os.environ["D"])


def _import(d: Directory, resources: list[Object]) -> None:
    name = d.root.split("/")[-1]
    file = STACK / f"{name}.ndjson"
    file.write_text("".join(json.dumps(one) + "\n" for one in resources))
    subprocess.run([os.environ["ROLLCALL_BIN"] + "/rollcallctl", "import", file, "--directory",
                    name, "--socket", STACK / "node-1/raft.sock"], capture_output=True, check=True)


def _sync_as_authentik(d: Directory, group: str, wanted: list[str]) -> int:
    """Adds each missing member by an operation of its own. Returns the number of requests.

    Releases before July 2026 add nobody if the group has no `members`.
    """
    present = d.get(group).get("members")
    if present is None:
        return 0
    missing = sorted(set(wanted) - {one["value"] for one in present})
    operations = [("add", "members", refs(user)) for user in missing]
    size = d.read("/ServiceProviderConfig")["bulk"]["maxOperations"] or len(operations)
    starts = range(0, len(operations), size)
    for start in starts:
        d.patch(group, *operations[start:start + size])
    return len(starts)


def test_authentik_pushes_a_group_of_10001(d: Directory) -> None:
    users = [str(number) for number in range(1, 10002)]
    _import(d, [{"schemas": [USER], "userName": "person" + user} for user in users])
    group = d.group(first := d.user())
    same(_sync_as_authentik(d, group, users), 11)
    d.holds(group, first, *users)
    # A client that was written for the limit of an earlier release sends more than is announced.
    other = d.group(name="others")
    d.patch(other, *[("add", "members", refs(user)) for user in users[:10000]])
    d.holds(other, *users[:10000])
    d.send(413, "PATCH", path_of(group), patch_body(*[("add", "members", refs("1"))] * 10001))


def test_authentik_fills_a_group_that_it_pushed_empty(d: Directory) -> None:
    group = d.send(201, "POST", "/Groups", {"displayName": "late"}).json["id"]
    same(_sync_as_authentik(d, group, [user := d.user()]), 1)
    d.holds(group, user)


def test_user_in_5000_groups_is_written_back(d: Directory) -> None:
    with ThreadPoolExecutor(16) as pool:
        user = d.user()
        # Only groups with an external ID keep a deactivated user.
        list(pool.map(lambda n: d.group(user, name=f"the group number {n}", externalId=f"g{n}"),
                      range(5000)))
    for port in FRONT, FRONT + 1:
        read = d.send(200, "GET", path_of(user), port=port).json
        same(len(read["groups"]), 5000)
        read["active"] = not read["active"]
        written = d.send(200, "PUT", path_of(user), read, port=port).json
        same(written | {"meta": None}, read | {"meta": None})
    copy = d.send(201, "POST", "/Users", read | {"userName": "nora", "externalId": "n"}).json
    same(copy.get("groups"), None)

    # These `groups` are longer than the compiler's budget, and their length is not announced.
    body = json.dumps(read | {"active": False, "groups": read["groups"] * 12}).encode()
    d.send(200, "PUT", path_of(user), iter([body]))
    d.shows(user, active=False)
    d.send(413, "PUT", path_of(user), read | {"title": "x" * 70000})


def test_large_users_are_disabled_at_once(d: Directory) -> None:
    """Eight bodies of up to 1 MiB wait. Longer ones may get 429, and are then not executed."""
    def disable(user: str, groups: int) -> int:
        body = {"userName": f"leaver{user}", "active": False,
                "groups": [{"value": "g1", "display": "x" * 100}] * groups}
        answer = request("PUT", f"{d.root}/scim/v2/Users/{user}", body, d.bearer)
        assert answer.status == 200 or answer.headers["Retry-After"], answer
        d.shows(user, active=answer.status != 200)
        return answer.status

    def repeat(user: str) -> bool:
        status = disable(user, 20000)
        assert status in (200, 429), status
        return status == 200

    users = d.users(12)
    with ThreadPoolExecutor(8) as pool:
        same(list(pool.map(lambda user: disable(user, 5000), users[:8])), [200] * 8)
        list(pool.map(lambda user: wait_until(lambda: repeat(user)), users[8:]))
