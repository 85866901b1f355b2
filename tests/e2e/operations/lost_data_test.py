"""A lone node that has lost its data does not start empty, and every other node starts."""
import re
from collections.abc import Iterator

import pytest

from harness import STACK, shell
from scim import FRONT
from waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=0, ROLLCALL_WORKERS=1)]

CTL = '"$ROLLCALL_BIN"/rollcallctl'
SOCKET = "--socket node-1/raft.sock"
RAFT = {node: f"127.0.0.1:{FRONT + 70 + node}" for node in (1, 2)}


def deploy(verb: str, options: str = "", code: int = 0, node: int = 1) -> str:
    return shell(f'"$ROOT"/deploy/node {verb} --id {node} --dir $D/node-{node} '
                 f"--http 127.0.0.1:{FRONT + node} {options} 2>&1", code)


def directories() -> str:
    return shell(f"{CTL} directory list {SOCKET}")


def lose_data() -> None:
    deploy("down")
    shell("rm -rf lost && mkdir lost && mv node-1/{wal,redis} lost")


@pytest.fixture(autouse=True)
def lone_node(own_cluster: None) -> Iterator[None]:
    shell("mkdir -m 700 node-{1,2}")
    shell(f'ROLLCALL_CLUSTER=own "$ROOT"/deploy/node up --id 1 --dir $D/node-1 '
          f"--http 127.0.0.1:{FRONT + 1} --raft {RAFT[1]}")
    shell(f"{CTL} directory add acme {SOCKET}")
    yield
    for node in RAFT:
        deploy("down", node=node)


def test_it_waits_for_its_disk_a_restore_or_the_command_that_it_names() -> None:
    shell(f"{CTL} backup saved {SOCKET}")
    lose_data()
    for options in "", f"--raft {RAFT[1]} --cluster 1={RAFT[1]}":
        assert "rollcallctl restore" in deploy("up", options, 1)
        assert not (STACK / "node-1/wal").exists()
    shell("rm -r node-1/redis && mv lost/* node-1")
    deploy("up")
    assert "acme" in directories()

    lose_data()
    shell(f"{CTL} restore saved --dir node-1/wal --cluster restored")
    deploy("up")
    assert "acme" in directories()

    lose_data()
    [command] = re.findall(r"on purpose.*: (.*)", deploy("up", code=1))
    shell(command)
    deploy("up")
    assert "acme" not in directories()


def test_it_says_what_an_empty_start_needs_if_only_the_log_is_lost() -> None:
    shell("kill -USR1 $(cat node-1/raft.pid)")
    wait_until(lambda: ":meta" in shell("redis-cli -s node-1/redis.sock --scan"))
    deploy("down")
    shell("rm -r node-1/wal")
    said = deploy("up", code=1)
    assert "has served alone" in said and "stop Redis and move its folder away" in said
    [command] = re.findall(r"on purpose.*: (.*)", said)
    shell(f"{command} && rm -r node-1/redis")
    deploy("up")
    assert "acme" not in directories()


def test_a_node_with_data_gets_its_record_which_does_not_stop_a_member() -> None:
    deploy("down")
    shell("rm -f node-1/served")
    deploy("up")
    lose_data()
    assert "on purpose" in deploy("up", code=1)
    deploy("up", f"--raft {RAFT[1]} --cluster 1={RAFT[1]},2={RAFT[2]}")


def test_the_record_goes_when_the_cluster_grows_and_returns_when_it_shrinks() -> None:
    record = STACK / "node-1/served"
    assert record.exists()
    shell(f"{CTL} member add 2 {RAFT[2]} --no-wait {SOCKET}")
    wait_until(lambda: not record.exists())
    shell(f"{CTL} member remove 2 {SOCKET}")
    wait_until(record.exists)
