"""The programs for arm64, in ARM64_BIN, beside the native ones. Only tests/arm64/run runs this."""
import os
import subprocess
from pathlib import Path

import pytest

from harness import STACK, shell
from scim import FRONT, Directory, person, request
from waiting import wait_until

NATIVE = Path(os.environ["ROLLCALL_BIN"])
ARM64 = Path(os.environ["ARM64_BIN"])
SEEDS = 2
EMULATED = 4
NODES = 1, 2, 3, EMULATED
# Bytes above 127 would show a `char` that is signed on one processor and unsigned on the other.
NAMES = "Zoe", "josé", "Ångström", "STRAßE", "李雷", "Ωmega", "🙂"


def story(programs, kind):
    """Returns the simulator's lines, except the one that says how long it took."""
    done = subprocess.run([programs / "sim", "--seed", "1", "--runs", str(SEEDS), kind, "--story"],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    lines = done.stdout.splitlines()
    assert done.returncode == 0, lines[-20:]
    return [line for line in lines if b" simulated hours in " not in line]


@pytest.mark.parametrize("kind", ["--consensus", "--service", "--members", "--diverged",
                                  "--bounds", "--lies"])
def test_a_seed_tells_the_same_story(kind):
    pairs = zip(story(NATIVE, kind), story(ARM64, kind), strict=True)
    for number, (native, emulated) in enumerate(pairs, 1):
        assert emulated == native, f"line {number} differs: see world_random in tests/sim/world.h"


def ask(node, path, headers=None):
    answer = request("GET", path, headers=headers, port=FRONT + node)
    assert answer.status == 200, answer
    return answer


def control(node, words):
    programs = ARM64 if node == EMULATED else NATIVE
    return shell(f'"{programs}/rollcallctl" {words} --socket node-{node}/raft.sock')


def log_of(node):
    return (STACK / f"node-{node}/log/raft.log").read_text()


def lead(node):
    control(node, f"lead {node}")
    wait_until(lambda: all(ask(one, "/cluster").json["leader"] == node for one in NODES))


def provision(directory, node, batch):
    """Writes through the worker of this node."""
    def write(path, body):
        return directory.send(201, "POST", path, body, port=FRONT + node).json["id"]

    users = [write("/Users", person(f"{name}.{batch}.{number}", displayName=name))
             for name in NAMES for number in range(5)]
    group = write("/Groups", {"displayName": f"Bäcker {batch}",
                              "members": [{"value": user} for user in users]})
    directory.patch(users[0], ("replace", "active", False), port=FRONT + node)
    directory.patch(group, ("remove", f'members[value eq "{users[1]}"]'), port=FRONT + node)
    directory.send(204, "DELETE", f"/Users/{users[2]}", port=FRONT + node)
    directory.send(409, "POST", "/Users", person(f"JOSÉ.{batch}.1"), port=FRONT + node)


def answers_of(directory, node):
    """The same Host gives the same links in each node's answers."""
    paths = ["/users", "/changes?view=scim", "/scim/v2/Users?count=1000", "/scim/v2/Groups",
             "/scim/v2/Users?filter=displayName%20gt%20%22z%22"]
    headers = directory.bearer | {"Host": "localhost"}
    return tuple(ask(node, directory.root + path, headers).body for path in paths)


def digest_of(node):
    """A backup ends with the digest of its rows."""
    backup = STACK / f"backup-{node}"
    backup.unlink(missing_ok=True)
    control(node, f"backup {backup}")
    return backup.read_bytes()[-8:]


def all_agree(directory):
    """A feed's cursor names the last entry, and the cluster also writes entries of its own."""
    wait_until(lambda: len({answers_of(directory, node) for node in NODES}) == 1, "equal answers")
    wait_until(lambda: len({digest_of(node) for node in NODES}) == 1, "equal digests")
    for node in NODES:
        metrics = ask(node, "/metrics").body.splitlines()
        assert b"rollcall_diverged_total 0" in metrics
        assert b"rollcall_state_diverged_total 0" in metrics


def is_emulated(node):
    pid = (STACK / f"node-{node}/raft.pid").read_text().strip()
    return "qemu" in Path(f"/proc/{pid}/exe").resolve().name


@pytest.mark.cluster(nodes=3, ROLLCALL_WORKERS=1, ROLLCALL_SNAPSHOT_ENTRIES=20)
def test_an_arm64_node_joins_native_nodes_and_leads_them(own_cluster):
    directory = Directory("mixed")
    provision(directory, 1, "before")

    shell(f'ROLLCALL_BIN="{ARM64}" "$ROOT"/deploy/local member add {EMULATED} --dir $D')
    assert list(filter(is_emulated, NODES)) == [EMULATED]
    assert "event=snapshot_installed" in log_of(EMULATED)
    provision(directory, EMULATED, "following")
    all_agree(directory)

    lead(EMULATED)
    provision(directory, EMULATED, "leading")
    provision(directory, 2, "led")
    all_agree(directory)

    lead(1)
    provision(directory, EMULATED, "after")
    all_agree(directory)
