"""Types the steps for a standby in docs/operate/backup.md and docs/operate/restore.md."""
import re
from concurrent.futures import ThreadPoolExecutor
from itertools import count

import pytest

from harness import STACK, draw_token, shell
from hosts import HOSTS, HTTP, RAFT, STOP, block, typed
from scim import same
from waiting import wait_until
from web import connections, send

pytestmark = pytest.mark.slow

acknowledged, headers = [], {}


def metric(host, name):
    page = send(HTTP[host], "GET", "/metrics", None, headers).body.decode()
    return [int(value) for value in re.findall(rf"^rollcall_{name}(?:{{.*}})? (\d+)", page, re.M)]


def found(pool):
    shell("mkdir {etc,node}-{1..4}")
    headers["Authorization"] = "Bearer " + draw_token("admin", "admin", STACK / "etc-1")
    typed(1, "rollcallctl setup --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --id 1")
    for host in 2, 3:
        typed(host, f"rollcallctl setup --join rollcall-host-{host}")
    list(pool.map(lambda host: typed(host, "systemctl enable --now rollcall.target"), HOSTS[:3]))
    wait_until(lambda: metric(1, "failures_tolerated") + metric(2, "failures_tolerated")
               + metric(3, "failures_tolerated") == [1])


def expect_a_healthy_learner():
    for host in HOSTS:
        wait_until(lambda: metric(host, "peer_reachable") + metric(host, "ready") == [1] * 4)
        same(metric(host, "raft_learner") + metric(host, "raft_voters"), [int(host == 4), 3])
        same(metric(host, 'peer_connections{tls="no"}'), [0])


def join():
    typed(4, block("backup", "setup --join") + block("backup", "enable --now"))


def add(pool):
    typed(1, block("backup", "setup host"))
    joining = pool.submit(join)
    typed(1, block("backup", "member add"))
    joining.result()
    expect_a_healthy_learner()


def replace_its_disk():
    typed(4, f"{STOP}; rm -r /var/lib/rollcall/*")
    vars(connections).clear()
    typed(1, block("backup", "setup host"))
    join()
    expect_a_healthy_learner()


def write(host):
    for number in count():
        try:
            answer = send(HTTP[host], "POST", "/users", {"name": f"{host}-{number}"}, headers)
        except OSError:
            return
        if answer.status == 201:
            acknowledged.append((int(answer.headers["Raft-Index"]), answer.json))


def lose_the_site(pool):
    for host in HOSTS[:3]:
        pool.submit(write, host)
    wait_until(lambda: metric(4, "users")[0] >= 50)
    shell("kill -USR1 $(cat node-4/raft.pid)")
    wait_until(lambda: metric(4, "snapshot_index")[0] >= 50)
    saved, = metric(4, "users")
    wait_until(lambda: metric(4, "users")[0] >= saved + 50)
    shell("kill -KILL $(cat node-[123]/{raft,redis}.pid)")
    list(pool.map(lambda host: typed(host, f"{STOP}; rm -r /var/lib/rollcall/* /etc/rollcall"),
                  HOSTS[:3]))


def take_over():
    received, = metric(4, "raft_durable_index")
    for text in "rollcallctl recover", "wal.old", "10.1.0.4":
        typed(4, block("restore", text))
    vars(connections).clear()
    kept = [user for index, user in acknowledged if index <= received]
    assert len(kept) >= 90
    for user in kept:
        same(send(HTTP[4], "GET", f"/users/{user['id']}", None, headers).json, user)
    same([send(HTTP[4], "POST", "/users", {"name": "new"}, sent).status for sent in ({}, headers)],
         [401, 201])
    assert f"127.0.0.1:{RAFT[4]}" in typed(4, "rollcallctl member list")
    print(f"{len(kept)} of {len(acknowledged)} writes had reached the standby")


@pytest.mark.cluster(nodes=0, ROLLCALL_WORKERS=1)
@pytest.mark.usefixtures("own_cluster")
def test_takes_over_by_its_guide_when_all_voters_are_lost() -> None:
    with ThreadPoolExecutor(8) as pool:
        try:
            found(pool)
            add(pool)
            replace_its_disk()
            lose_the_site(pool)
            take_over()
        finally:
            for host in HOSTS:
                typed(host, f"{STOP} || true")
