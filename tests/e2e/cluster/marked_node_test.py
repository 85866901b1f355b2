"""What an operator sees of a node that is kept out as diverged.

The mark is written into the node's hard state. operations/diverged_test.py lets a leader set it."""
import json
import struct

import pytest

from harness import STACK, shell
from scim import FRONT
from waiting import wait_until
from web import CLOSE, send

# The layout of raft/wal/hard_state.h and record_hard_state_put.
BLOCK_BYTES, STATE_BYTES, FENCED_AT = 4096, 256, 232

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=0, ROLLCALL_WORKERS=1)]


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def mark(node):
    file = STACK / f"node-{node}/wal/hardstate"
    data = bytearray(file.read_bytes())
    for at in range(0, len(data), BLOCK_BYTES):
        data[at + FENCED_AT] = 1
        struct.pack_into("<I", data, at, crc32c(data[at + 4:at + STATE_BYTES]))
    file.write_bytes(data)


def start(node):
    """Starts those parts of the host that do not run."""
    members = ",".join(f"{one}=127.0.0.1:{FRONT + 70 + one}" for one in (1, 2, 3))
    shell(f'"$ROOT"/deploy/node up --dir $D/node-{node} --id {node} '
          f"--http 127.0.0.1:{FRONT + 60 + node} --raft 127.0.0.1:{FRONT + 70 + node} "
          f"--cluster {members}")


def stop(node):
    shell(f"pid=$(cat node-{node}/raft.pid) && kill $pid && "
          "while grep -qs rollcall /proc/$pid/cmdline; do sleep 0.05; done")


def status(node, path):
    return send(FRONT + 60 + node, "GET", path, None, CLOSE).status


def ctl(node, command):
    return shell(f'"$ROLLCALL_BIN"/rollcallctl {command} --socket $D/node-{node}/raft.sock || true')


def listing(node, leader):
    """Returns the members as this leader lists them, when the node is asked."""
    def of_leader():
        ctl(leader, f"lead {leader}")
        listed = json.loads(ctl(node, "member list --json"))
        return listed["leader"] == leader and listed["members"]
    return wait_until(of_leader)


def marked(members):
    return [member["id"] for member in members if member.get("diverged")]


def can_spare_a_host():
    return "1 host may fail" in ctl(2, "member list")


@pytest.fixture(autouse=True)
def hosts(own_cluster):
    yield
    shell('for folder in node-?; do "$ROOT"/deploy/node down --dir $D/$folder; done')


def test_member_list_names_it_until_it_is_emptied():
    for node in 1, 2, 3:
        start(node)
    wait_until(can_spare_a_host)
    stop(3)
    assert marked(listing(2, leader=2)) == [], "a dead node has no mark"
    mark(3)
    start(3)

    wait_until(lambda: marked(listing(1, leader=2)) == [3])
    row = listing(3, leader=2)[2]
    assert (row["role"], row["state"], row["reachable"]) == ("voter", "voter", False)
    assert row["diverged"] is True
    lines = ctl(2, "member list").splitlines()
    assert [line.split()[0] for line in lines if line.endswith("  diverged")] == ["3"]
    wait_until(lambda: status(3, "/cluster") == 200)
    assert status(3, "/readyz") == 503
    assert "no leader" in ctl(3, "backup $D/refused 2>&1")

    stop(3)
    shell("rm -r node-3/wal; redis-cli -s node-3/redis.sock FLUSHALL")
    start(3)
    wait_until(can_spare_a_host)
    wait_until(lambda: marked(listing(2, leader=2)) == [])
