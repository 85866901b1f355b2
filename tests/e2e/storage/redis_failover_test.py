"""The node's address for Redis is a link. It moves to a new primary, while the old one stays up as
a replica and keeps its connections."""
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from harness import STACK, down, shell, up
from scim import FRONT, same
from waiting import wait_until
from webhooks import request

SILENT_PORT = FRONT + 50  # It belongs to this test, and nothing listens on it.


@pytest.fixture(autouse=True)
def servers(own_cluster: Path) -> Iterator[None]:
    with ExitStack() as exits:
        for name in "old", "new":
            (STACK / name).mkdir()
            command = ["redis-server", "--port", "0", "--unixsocket", STACK / f"{name}.sock",
                       "--appendonly", "yes", "--appendfsync", "always", "--logfile", "log"]
            server = exits.enter_context(subprocess.Popen(command, cwd=STACK / name))
            exits.callback(server.kill)
            wait_until((STACK / f"{name}.sock").exists)
        yield
        down()


def log():
    return (STACK / "node-1/log/raft.log").read_text()


def create_and_save(name):
    request("POST", "/users", {"name": name}, 201)
    shell("kill -USR1 $(cat $N/raft.pid)")


def saved_users(name):
    return shell(f"redis-cli -s {name}.sock HGET rollcall:rollcall:1:meta users").strip()


def fail_over(error: str) -> None:
    shell("ln -s old.sock primary.sock")
    up("NODES=1; ROLLCALL_REDIS=$D/primary.sock")
    create_and_save("Ann")
    wait_until(lambda: saved_users("old") == "1" and "event=snapshot_done" in log())

    stale = "yes" if error == "READONLY" else "no"
    same(shell(f"redis-cli -s old.sock CONFIG SET replica-serve-stale-data {stale} && "
               f"redis-cli -s old.sock REPLICAOF 127.0.0.1 {SILENT_PORT}"), "OK\nOK\n")
    create_and_save("Bob")
    wait_until(lambda: f"Redis says: {error}" in log())
    shell("ln -sf new.sock primary.sock")
    wait_until(lambda: saved_users("new") == "2")


@pytest.mark.cluster(nodes=0)
def test_the_node_leaves_a_read_only_replica() -> None:
    fail_over("READONLY")


@pytest.mark.cluster(nodes=0)
def test_the_node_leaves_a_replica_without_a_primary() -> None:
    fail_over("MASTERDOWN")
