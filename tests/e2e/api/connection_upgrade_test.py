"""The state of a connection, and closing a directory, before and after the format has risen."""
import os
from contextlib import suppress
from pathlib import Path

import pytest

from harness import STACK, shell
from needs import LAST_PROGRAMS, LAST_TREE
from scim import FRONT, Directory, request, same
from waiting import wait_until
from web import CLOSE

OLD_DEPLOY = f"ROLLCALL_BIN={LAST_PROGRAMS} {LAST_TREE}/deploy"
NEW_PROGRAMS = Path(os.environ["ROLLCALL_BIN"])


def _restart(host: int, programs: Path) -> None:
    members = ",".join(f"{n}=127.0.0.1:{FRONT + 100 + n}" for n in (1, 2, 3))
    shell(f'"$ROOT"/deploy/node down --dir $D/node-{host} && '
          f'ROLLCALL_BIN={programs} "$ROOT"/deploy/node up --trial --id {host} '
          f"--dir $D/node-{host} --cluster {members} "
          f"--http 127.0.0.1:{FRONT + host} --raft 127.0.0.1:{FRONT + 100 + host}")


def _with_the_old_node() -> Path:
    folder = STACK / "mixed"
    folder.mkdir()
    for program in NEW_PROGRAMS.glob("rollcall*"):
        is_node = program.name == "rollcall-node"
        (folder / program.name).symlink_to(
            Path(LAST_PROGRAMS) / program.name if is_node else program)
    return folder


def _state(d: Directory, host: int) -> str | None:
    with suppress(OSError):
        return request("GET", d.root + "/connection", None, CLOSE, FRONT + host).json.get("state")
    return None


@pytest.mark.needs("last_release")
@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_an_upgrade_keeps_a_working_connection_good() -> None:
    shell(f"{OLD_DEPLOY}/local up --nodes 3 --dir $D --port $P")
    d = Directory("acme")
    d.user("ann")
    for host, programs in (1, _with_the_old_node()), (2, NEW_PROGRAMS):
        _restart(host, programs)
        wait_until(lambda: _state(d, host) == "unknown")
        refusal = request("POST", d.root + "/close", None, CLOSE, FRONT + host)
        same([refusal.status, refusal.json["reason"]], [503, "format"])
    refusal = request("PATCH", d.root, {"live": True, "seen": 1}, CLOSE, FRONT + 2)
    same([refusal.status, refusal.json["reason"]], [503, "format"])
    for host in 1, 3:
        _restart(host, NEW_PROGRAMS)
    wait_until(lambda: _state(d, 2) == "good")
    found = request("GET", d.root + "/connection", None, CLOSE, FRONT + 2).json
    assert found["token"] == "idp" and found["wrote"], found
    same(request("POST", d.root + "/close", None, CLOSE, FRONT + 2).status, 204)
