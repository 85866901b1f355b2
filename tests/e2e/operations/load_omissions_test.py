"""`directory load` brings back no token that was revoked, and no user who was erased."""
import os
import re
from typing import Any

import pytest

from harness import STACK, shell
from scim import Directory, request, same

ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
PAGE_RECORDS = 1000


def ctl(words: str) -> str:
    return shell(f'"$ROLLCALL_BIN"/rollcallctl {words} --socket $N/raft.sock 2>&1')


def reload(name: str, file: str = "saved") -> str:
    ctl(f"directory remove {name}")
    return ctl(f"directory load {name} {file} --ignore-clock")


def omitted(said: str) -> list[str]:
    return sorted(re.findall(r"event=load_omits_\w+ (?:id|name)=(\S+)", said))


def issue(directory: str, name: str) -> Any:
    return request("POST", "/tokens", {"name": name, "role": "read", "directory": directory}).json


def revoke(token: Any) -> None:
    same(request("DELETE", f"/tokens/{token['id']}").status, 204)


def works(token: Any) -> bool:
    headers = {"Authorization": f"Bearer {token['token']}"}
    return bool(request("GET", "/whoami", headers=headers).status == 200)


def erase(name: str, user: str) -> None:
    same(request("DELETE", f"/directories/{name}/users/{user}?erase=true").status, 204)


def ids(name: str) -> list[str]:
    return [str(user["id"]) for user in request("GET", f"/directories/{name}/users").json]


@pytest.fixture(autouse=True)
def no_backup_yet(cluster: object) -> None:
    (STACK / "saved").unlink(missing_ok=True)


@pytest.mark.parametrize("name", ["whole", "single", "frozen"])
def test_an_erased_user_leaves_no_trace(name: str) -> None:
    d, neighbour = Directory(name), Directory(f"{name}-eu")
    erased, deleted = d.user("hush-one"), d.user("deleted")
    manager = {"value": erased, "displayName": "Hush Boss"}
    report = d.user("report", **{ENTERPRISE: {"manager": manager}})
    group = d.group(erased, report)
    neighbour.users(3)
    if name == "frozen":
        ctl(f"directory freeze {name}")
    ctl("backup saved" if name == "whole" else f"backup saved --directory {name}")
    ctl(f"directory thaw {name}")
    d.delete(deleted)
    for user in erased, erased, d.user("later"):
        erase(name, user)
    erase(f"{name}-eu", report)

    said = reload(name)
    same([ids(name), omitted(said)], [[deleted, report], [erased]])
    assert "users=2 " in said and "deactivations" in said and "load_unchecked" not in said, said
    d.holds(group, report)
    (STACK / "saved").unlink()
    ctl(f"backup saved --directory {name}")
    assert b"hush" not in (STACK / "saved").read_bytes().lower()
    assert int(d.user("hush-one")) > int(report)


def test_a_revoked_token_stays_revoked_also_under_a_new_id() -> None:
    Directory("acme"), Directory("other")
    predecessor, rotated = issue("acme", "rotated"), issue("acme", "rotated")
    leaked, second = issue("acme", "leaked"), issue("acme", "second")
    revoke(predecessor)
    ctl("backup saved")
    revoke(leaked)
    revoke(issue("other", "rotated"))
    said = reload("acme")
    same([works(rotated), works(leaked), works(second)], [True, False, True])
    same(omitted(said), ["leaked"])

    revoke(*(token for token in request("GET", "/tokens").json if token["name"] == "second"))
    same(omitted(reload("acme")), ["leaked", "second"])
    same([works(rotated), works(leaked), works(second)], [True, False, False])


def test_every_page_of_the_audit_log_is_read() -> None:
    first, last, kept = Directory("busy").users(3)
    ctl("backup saved --directory busy")
    for user in [first] * PAGE_RECORDS + [last]:
        erase("busy", user)
    reload("busy")
    same(ids("busy"), [kept])


def test_an_old_backup_of_another_cluster() -> None:
    """Its users share their ids with those of this cluster's own directory of that name."""
    file = os.environ["ROOT"] + "/tests/formats/ef0e1a23/backup"
    for user in Directory("acme1").users(3):
        erase("acme1", user)
    said = reload("acme1", file)
    erased, *kept = ids("acme1")
    assert omitted(said) == [] and "load_unchecked" in said, said
    erase("acme1", erased)
    reload("acme1", file)
    same(ids("acme1"), kept)
