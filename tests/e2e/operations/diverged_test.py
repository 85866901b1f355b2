"""Gives a cluster two histories, and types "Nodes that differ" in docs/operate/repair.md.

Nodes 1 and 3 take writes while node 2 is down. Then node 1 pauses, and node 3 returns from an old
copy. It has forgotten its vote, so it uses the same term again with node 2, for other writes."""
import json
import os
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from harness import STACK, draw_token, shell
from hosts import HTTP, STOP, block, typed
from scim import same
from waiting import wait_until
from web import CLOSE, send

ALL = 1, 2, 3
START = "systemctl enable --now rollcall.target"
ATTEMPTS = 10
headers = dict(CLOSE)

pytestmark = [
    pytest.mark.slow,
    pytest.mark.cluster(nodes=0, ROLLCALL_WORKERS=1, ROLLCALL_DOCTOR_INTERVAL_MS=100,
                        ROLLCALL_DOCTOR_IGNORE="disk"),
]


class OtherElection(Exception):
    """On a busy machine, an election can end in another term or with another leader."""


def ask(host, method, path, body=None):
    return send(HTTP[host], method, path, body, headers)


def on(hosts, commands):
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda host: typed(host, commands.replace("HOST", str(host))), hosts))


def users(host):
    answer = ask(host, "GET", "/users")
    return answer.status == 200 and {user["id"]: user["name"] for user in answer.json}


def write(host, method, path, body=None):
    """Repeats the write until it is acknowledged."""
    keyed = headers | {"Idempotency-Key": os.urandom(8).hex()}
    wait_until(lambda: send(HTTP[host], method, path, body, keyed).status in (201, 204))


def create(host, *names):
    for name in names:
        write(host, "POST", "/users", {"name": name})


def found():
    shell("mkdir {etc,node}-{1..3}")
    headers["Authorization"] = "Bearer " + draw_token("admin", "admin", STACK / "etc-1")
    typed(1, "rollcallctl setup --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --id 1")
    on((2, 3), "rollcallctl setup --join rollcall-host-HOST")
    on(ALL, START)
    wait_until(lambda: any(b"\nrollcall_failures_tolerated 1" in ask(host, "GET", "/metrics").body
                           for host in ALL))
    create(1, "Stays", "Leaves")
    for host in ALL:
        wait_until(lambda: users(host) == {1: "Stays", 2: "Leaves"})
    # A node whose copy lacks an entry could win no election.
    wait_until(lambda: len({ask(host, "GET", "/cluster").json["applied"] for host in ALL}) == 1)
    crash(ALL)
    on(ALL, "cp -a node-HOST/wal copy-HOST")


def crash(hosts):
    """A node that is killed hands over no leadership, and saves no snapshot in Redis."""
    shell("pids=$(cat" + "".join(f" node-{host}/raft.pid" for host in hosts) + "); kill -KILL $pids"
          "; for pid in $pids; do while grep -qs rollcall /proc/$pid/cmdline; do sleep 0.05; done"
          "; done")


def start_from_copies(hosts, leader):
    on(hosts, "rm -r node-HOST/wal; cp -a copy-HOST node-HOST/wal\n"
       "redis-cli -s node-HOST/redis.sock FLUSHALL\n"
       f"export ROLLCALL_ELECTION_MS=$((HOST == {leader} ? 500 : 4000)); {START}")


def leadership(host):
    status = ask(host, "GET", "/cluster").json
    return status["term"], status["leader"]


def split(second_leader):
    start_from_copies((1, 3), leader=1)
    create(1, "Ann", "Bob", "Cy", "Di", "Ed")
    term, leader = leadership(1)
    shell("kill -STOP $(cat node-1/raft.pid)")
    try:
        crash((3,))
        start_from_copies((2, 3), leader=second_leader)
        create(2, "Zoe")
        write(2, "DELETE", "/users/2")
        if leader != 1 or leadership(2) != (term, second_leader):
            raise OtherElection
    finally:
        shell("kill -CONT $(cat node-1/raft.pid)")


def none_serves():
    split(second_leader=2)
    wait_until(lambda: not users(2))
    on(ALL, "rollcallctl backup refused-HOST || echo >failed-HOST")
    if len(shell("rm -fv failed-?; rm -f refused-?").splitlines()) < len(ALL):
        raise OtherElection
    stays_out_after_a_restart(1)


def stays_out_after_a_restart(host):
    """The host has committed more than its leader has, and the leader has told it so."""
    dump = f"$ROLLCALL_BIN/rollcallctl wal dump node-{host}/wal || true"
    wait_until(lambda: "diverged=1" in shell(dump))
    crash((host,))
    on((host,), START)
    wait_until(lambda: ask(host, "GET", "/cluster").status == 200 and reports(host))
    for path in "/readyz", "/users", "/users?consistency=stale":
        same(ask(host, "GET", path).status, 503)


def all_serve():
    split(second_leader=3)
    wait_until(lambda: "Ed" in (users(2) or {}).values())  # Node 1 has appended its history.
    same([wait_until(lambda: users(host))[3] for host in ALL], ["Ann", "Zoe", "Zoe"])


def break_cluster(way):
    for _ in range(ATTEMPTS):
        try:
            return way()
        except OtherElection:
            print("another attempt", flush=True)
            crash(ALL)
    raise OtherElection


def reports(host):
    return "diverged" in [one["kind"] for one in ask(host, "GET", "/cluster").json["problems"]]


def expect_a_report():
    def is_ready_but_fails_the_doctor(host):
        statuses = [ask(host, "GET", at).status for at in ("/doctor", "/readyz")]
        return reports(host) and statuses == [503, 200]

    host = wait_until(lambda: next(filter(is_ready_but_fails_the_doctor, ALL), None))
    checks = json.loads(typed(host, "rollcallctl doctor --json", 1))["checks"]
    first = next(check for check in checks if check["state"] == "problem")
    assert first["kind"] == "diverged" and first["remedy"].startswith("Restart no node"), first


def writes_in_file(host):
    """Opens the host's file in a trial, and returns its writes, the oldest first."""
    trial = block("restore", "build/trial").replace(
        "curl localhost:8280/users", block("repair", "order=desc").strip() + " >events")
    for written, here in (("build/release", '"$ROLLCALL_BIN"'), ("build/trial", "$D/trial"),
                          ("deploy/", '"$ROOT"/deploy/'), ("8280", os.environ["P"]),
                          ("rollcall.backup", f"node-{host}/side.backup")):
        trial = trial.replace(written, here)
    shell("set -e\n" + trial)
    events = reversed(json.loads((STACK / "events").read_text())["events"])
    return [(event["type"], user["id"], user["name"]) for event in events
            if (user := event["data"].get("user"))]


def restore(host):
    shell(f"cp node-{host}/side.backup rollcall.backup")
    typed(1, block("restore", "restore - --dir").replace("-o rollcall -g rollcall", ""))
    on(ALL, block("restore", "wal.old"))
    first = block("restore", "--hosts 10.0.0.1,").replace("setup --hosts", "setup --id 1 --hosts")
    typed(1, first)
    on((2, 3), block("restore", "setup --join").replace("host-2", "host-HOST"))
    on(ALL, START)


def repeat(writes):
    created = {(int(id), name) for kind, id, name in writes if kind == "user.created"}
    deleted = {name for kind, _, name in writes if kind == "user.deleted"}
    for id, name in wait_until(lambda: users(1)).items():
        is_ambiguous = sum(given == id for given, _ in created) > 1
        if is_ambiguous or name in deleted:
            write(1, "DELETE", f"/users/{id}")
    present = set(wait_until(lambda: users(1)).values())
    create(1, *{name for _, name in created} - deleted - present)


def follow_the_guide():
    on(ALL, block("repair", "       systemctl stop rollcall-node"))
    on(ALL, block("repair", "side.backup"))
    files = {host: writes_in_file(host) for host in ALL}
    restore(max(ALL, key=lambda host: len(files[host])))
    repeat(sum(files.values(), []))


def expect_every_write():
    for host in ALL:
        present = wait_until(lambda: users(host))
        same(sorted(present.values()), ["Ann", "Bob", "Cy", "Di", "Ed", "Stays", "Zoe"])
        assert 3 not in present, "both Ann and Zoe were given this id"
        wait_until(lambda: ask(host, "GET", "/doctor").status == 200)


@pytest.fixture(autouse=True)
def stop_hosts(own_cluster: Path) -> Iterator[None]:
    yield
    on(ALL, f"{STOP} || true")
    shell('[ ! -d trial ] || "$ROOT"/deploy/local down --dir trial')


def test_two_histories_are_reported_while_all_nodes_serve() -> None:
    found()
    break_cluster(all_serve)
    expect_a_report()


def test_the_guide_keeps_every_write_when_no_node_serves() -> None:
    found()
    break_cluster(none_serves)
    expect_a_report()
    follow_the_guide()
    expect_every_write()
