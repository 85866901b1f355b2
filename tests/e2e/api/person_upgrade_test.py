"""The search for a person knows the history that the last release has written."""
import os
from contextlib import suppress
from pathlib import Path

import pytest

from harness import STACK, shell
from needs import LAST_PROGRAMS, LAST_TREE
from scim import Directory, request, same
from waiting import wait_until
from web import CLOSE, Answer

NEW_PROGRAMS = Path(os.environ["ROLLCALL_BIN"])


def _with_the_old_node() -> Path:
    folder = STACK / "mixed"
    folder.mkdir()
    for program in NEW_PROGRAMS.glob("rollcall*"):
        is_node = program.name == "rollcall-node"
        (folder / program.name).symlink_to(
            Path(LAST_PROGRAMS) / program.name if is_node else program)
    return folder


def _restart(programs: Path, d: Directory) -> None:
    shell('"$ROOT"/deploy/local down --dir $D && '
          f'ROLLCALL_BIN={programs} "$ROOT"/deploy/local up --dir $D')
    _await_service(d)


def _get(path: str) -> Answer:
    return request("GET", path, None, CLOSE)


def _await_service(d: Directory) -> None:
    def serves() -> bool:
        with suppress(OSError):
            return _get(d.root + "/users").status == 200
        return False

    wait_until(serves)


@pytest.mark.needs("last_release")
@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_an_upgrade_finds_who_was_deleted_before_it() -> None:
    shell(f"ROLLCALL_BIN={LAST_PROGRAMS} {LAST_TREE}/deploy/local up --nodes 1 --dir $D --port $P")
    d = Directory("acme")
    user = d.user("ann")
    d.delete(user)
    paths = "/directories?person=ann", d.root + "/users?person=ann"
    _restart(_with_the_old_node(), d)
    for path in paths:  # An old node must not seem to say that there is no such person.
        same(_get(path).status, 503)
        _await_service(d)
    _restart(NEW_PROGRAMS, d)
    [listed], here = (_get(path).json for path in paths)
    same([(one["id"], one["match"], one["actor"]) for one in here], [(int(user), "deleted", "idp")])
    same(listed["people"], here)
