"""The snapshot that a node saves when it stops, and the loads that follow. `make test-threads` runs
these tests under ThreadSanitizer."""
import os
import re

import pytest

from harness import STACK, down, kill, shell, up
from scim import FRONT
from waiting import wait_until
from web import CLOSE, send

CTL = '"$ROLLCALL_BIN"/rollcallctl'
PEOPLE = 6000

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("own_cluster")]


def nodes() -> range:
    return range(1, int(os.environ["NODES"]) + 1)


def logged(event, field, node=1):
    log = (STACK / f"node-{node}/log/raft.log").read_text()
    return re.findall(rf"event={event} .*?\b{field}=(\S+)", log)


def finds(stem):
    """Searches an index at each node, which has then applied every write."""
    path = f"/users?email={stem}{PEOPLE}@example.org"
    for node in nodes():
        answer = send(FRONT + node, "GET", path, headers=CLOSE)
        if answer.status != 200 or f"{stem} {PEOPLE}" not in str(answer.json):
            return False
    return True


def add_people(stem):
    rows = [f"{stem} {number},{stem}{number}@example.org\n" for number in range(1, PEOPLE + 1)]
    (STACK / f"{stem}.csv").write_text("name,email\n" + "".join(rows))
    shell(f"{CTL} import {stem}.csv --socket $N/raft.sock")
    wait_until(lambda: finds(stem))


def saves():
    add_people("ann")
    assert not logged("snapshot_done", "index")
    down()
    up()
    wait_until(lambda: finds("ann"))
    for node in nodes():
        assert logged("snapshot_loaded", "users", node) == [str(PEOPLE)]
    down()
    assert logged("snapshot_done", "kind") == ["full"], "a stop without new writes saves nothing"


def test_saves_what_the_next_start_would_replay() -> None:
    saves()


def test_a_stop_after_a_restart_of_redis_saves_only_a_difference():
    saves()
    up()
    add_people("bob")
    wait_until(lambda: logged("snapshot_done", "kind") == ["full", "full"])
    add_people("cat")
    down()
    assert logged("snapshot_done", "kind") == ["full", "full", "incremental"]
    up()
    assert logged("snapshot_loaded", "users")[-1] == str(3 * PEOPLE)


def test_a_stop_ends_although_redis_is_down_or_hangs():
    add_people("ann")
    shell("kill -STOP $(cat $N/redis.pid)")
    kill("raft")
    kill("redis", "KILL")
    up()
    add_people("bob")
    kill("redis", "KILL")
    kill("raft")
    assert logged("stopped", "exit") == ["0", "0"]
    up()
    assert finds("ann") and finds("bob")


@pytest.mark.cluster(nodes=3)
def test_a_stop_and_each_kind_of_load_keep_all_users():
    for count, stem in enumerate(("ann", "bob"), 1):
        add_people(stem)
        shell("kill -USR1 $(cat $D/node-*/raft.pid)")
        for node in nodes():
            wait_until(lambda: len(logged("snapshot_done", "index", node)) >= count)
    shell(f"{CTL} backup saved --socket $N/raft.sock")
    shell('"$ROOT"/deploy/node down --dir $N && rm -r $N/wal $N/redis')
    up()
    wait_until(lambda: finds("ann") and finds("bob"))
    assert logged("snapshot_fetching", "text")
    down()
    for node in nodes():
        shell(f"rm -r node-{node} && mkdir node-{node}")
        shell(f"{CTL} restore saved --dir node-{node}/wal --cluster again")
    up("ROLLCALL_CLUSTER=again")
    wait_until(lambda: finds("ann") and finds("bob"))
