#!/usr/bin/python3 -B
# test: redis_failover/the_node_leaves_a_read_only_replica nodes=0 READONLY
# test: redis_failover/the_node_leaves_a_replica_without_a_primary nodes=0 MASTERDOWN
"""The node's address for Redis is a link. It moves to a new primary, while the old one stays up as
a replica and keeps its connections."""
import subprocess
import sys

from harness import STACK, down, shell, up
from hosts import reserve_port
from scim import same, wait_until
from webhooks import request

ERROR = sys.argv[1]
servers = []


def start_redis(name):
    (STACK / name).mkdir()
    servers.append(subprocess.Popen(
        ["redis-server", "--port", "0", "--unixsocket", STACK / f"{name}.sock", "--appendonly",
         "yes", "--appendfsync", "always", "--logfile", "log"], cwd=STACK / name))
    wait_until((STACK / f"{name}.sock").exists)


def log():
    return (STACK / "node-1/log/raft.log").read_text()


def create_and_save(name):
    request("POST", "/users", {"name": name}, 201)
    shell("kill -USR1 $(cat $N/raft.pid)")


def saved_users(name):
    return shell(f"redis-cli -s {name}.sock HGET rollcall:rollcall:1:meta users").strip()


try:
    start_redis("old")
    start_redis("new")
    shell("ln -s old.sock primary.sock")
    up("NODES=1; ROLLCALL_REDIS=$D/primary.sock")
    create_and_save("Ann")
    wait_until(lambda: saved_users("old") == "1" and "event=snapshot_done" in log())

    stale = "yes" if ERROR == "READONLY" else "no"
    same(shell(f"redis-cli -s old.sock CONFIG SET replica-serve-stale-data {stale} && "
               f"redis-cli -s old.sock REPLICAOF 127.0.0.1 {reserve_port()}"), "OK\nOK\n")
    create_and_save("Bob")
    wait_until(lambda: f"Redis says: {ERROR}" in log())
    shell("ln -sf new.sock primary.sock")
    wait_until(lambda: saved_users("new") == "2")
    print("passed")
finally:
    down()
    for server in servers:
        server.kill()
        server.wait()
