"""Damages entries in the log of node 1, before and after the end of its snapshot."""
import subprocess
from pathlib import Path
from typing import Any

import pytest

from harness import STACK, down, kill, shell, up
from scim import FRONT
from waiting import wait_until
from web import CLOSE, Answer, send
from webhooks import request

NODE = STACK / "node-1"
CTL = '"$ROLLCALL_BIN"/rollcallctl'
RECOVER = f"{CTL} recover $D/file --dir $N/wal --redis $N/redis.sock --accept-loss 2>&1"
DOCTOR = {"ROLLCALL_DOCTOR_INTERVAL_MS": 100, "ROLLCALL_DOCTOR_IGNORE": "disk,backups_off"}

pytestmark = pytest.mark.usefixtures("own_cluster")


def get(path: str, node: int = 1) -> Answer:
    return send(FRONT + node, "GET", path, headers=CLOSE)


def log_of(node: Path) -> str:
    return (node / "log/raft.log").read_text()


def create(first: int, last: int) -> None:
    for number in range(first, last + 1):
        request("POST", "/users", {"name": f"Sound {number:03}"}, 201)


def save_snapshot(node: int) -> None:
    folder = STACK / f"node-{node}"
    assert get("/users", node).status == 200  # The node has now applied every write.
    before = log_of(folder).count("event=snapshot_done")
    shell(f"kill -USR1 $(cat {folder}/raft.pid)")
    wait_until(lambda: log_of(folder).count("event=snapshot_done") > before)


def create_around_snapshot() -> Any:
    """Returns 40 users, of which the snapshot has the first 20."""
    create(1, 20)
    save_snapshot(1)
    create(21, 40)
    return get("/users").json


def damage(*numbers: int) -> None:
    segment = min(NODE.glob("wal/*.wal"))
    content = segment.read_bytes()
    for number in numbers:
        assert b"Sound %03d" % number in content
        content = content.replace(b"Sound %03d" % number, b"Wound %03d" % number)
    segment.write_bytes(content)


def heals(users: Any) -> None:
    """The damage must end without a further write, and a restart must still find all users."""
    wait_until(lambda: "the damaged part of the log is removed" in log_of(NODE))
    wait_until(lambda: get("/doctor").status == 200)
    assert get("/users").json == users
    kill("raft", "KILL")
    assert "verdict=opens" in shell(f"{CTL} wal verify $N/wal")
    up()
    assert get("/users").json == users


def refuses(reason: str) -> None:
    shell('! "$ROOT"/deploy/local up --dir $D --port $P')
    refusal = log_of(NODE).partition("event=refused")[2]
    assert reason in refusal and "is damaged at offset" in refusal, refusal


@pytest.mark.cluster(**DOCTOR)
def test_one_node_keeps_all_users_if_its_snapshot_covers_it() -> None:
    users = create_around_snapshot()
    kill("raft", "KILL")
    damage(1, 20)
    assert " users=40 " in shell(RECOVER)
    up()
    heals(users)


def test_one_node_keeps_a_last_write_that_its_snapshot_has() -> None:
    create(1, 20)
    save_snapshot(1)
    kill("raft", "KILL")
    damage(1, 20)
    up()
    assert "is cut at offset" in log_of(NODE)
    create(21, 21)
    kill("raft", "KILL")
    up()
    assert [user["name"] for user in get("/users").json] == [f"Sound {n:03}" for n in range(1, 22)]


def test_one_node_refuses_an_old_copy_with_a_damaged_end() -> None:
    create(1, 20)
    shell("cp -a $N/wal kept")
    create(21, 21)
    save_snapshot(1)
    kill("raft", "KILL")
    shell("rm -r $N/wal && mv kept $N/wal")
    damage(20)
    shell('! "$ROOT"/deploy/local up --dir $D --port $P')
    assert "is an old copy" in log_of(NODE)


def test_one_node_refuses_it_after_the_snapshot() -> None:
    create_around_snapshot()
    kill("raft", "KILL")
    damage(1, 21)
    assert "is damaged at offset" in shell(RECOVER, 3)
    refuses("holds only entries up to")


@pytest.mark.slow
@pytest.mark.cluster(**DOCTOR)
def test_one_node_needs_redis_with_its_data() -> None:
    users = create_around_snapshot()
    down()
    damage(1)
    shell("mv $N/redis kept")
    refuses("holds nothing")
    down()
    shell("rm -r $N/redis && mv kept $N/redis")

    command = ('exec "$ROLLCALL_BIN"/rollcall-node --id 1 --dir $N/wal --socket $N/raft.sock '
               "--redis $N/redis.sock >>$N/log/raft.log 2>&1")
    with subprocess.Popen(["bash", "-c", command]) as node:
        try:
            wait_until(lambda: node.poll() is not None or "redis_awaited" in log_of(NODE))
            assert node.poll() is None, log_of(NODE)[-1500:]
            shell('"$ROOT"/deploy/node redis --dir $N')
            wait_until(lambda: "event=log_repaired" in log_of(NODE))
        finally:
            node.terminate()
    up()
    heals(users)


@pytest.mark.slow
@pytest.mark.cluster(nodes=3, **DOCTOR)
def test_a_member_drops_what_its_peers_have_dropped() -> None:
    for first in 1, 21:
        create(first, first + 19)
        for node in 1, 2, 3:
            save_snapshot(node)
    users = get("/users").json
    kill("raft", "KILL")
    damage(1)
    up()
    heals(users)
