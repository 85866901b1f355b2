"""A power loss has torn the end of Redis' append-only file."""
import random
from pathlib import Path

import pytest

from harness import STACK, down, shell, up
from scim import same
from waiting import wait_until
from webhooks import request

pytestmark = pytest.mark.slow

NODE = STACK / "node-1"
COPY = NODE / "redis/torn.aof"
TRIM = '"$ROLLCALL_BIN"/rollcallctl trim-redis $N/redis 2>&1'
UP = '"$ROOT"/deploy/local up --nodes 1 --dir $D --port $P 2>&1'
MULTI = b"*1\r\n$5\r\nMULTI\r\n"
EXEC = b"*1\r\n$4\r\nEXEC\r\n"
HSET = b"*4\r\n$4\r\nHSET\r\n$1\r\nk\r\n$1\r\nf\r\n$10\r\n0123456789\r\n"
ZEROS = bytes(595)
GARBAGE = b"#" + random.Random(1).randbytes(595)


def aof() -> Path:
    return max(NODE.glob("redis/appendonlydir/*.incr.aof"))


def log(part: str) -> str:
    return (NODE / f"log/{part}.log").read_text(errors="replace")


def create_and_save() -> None:
    saved = log("raft").count("event=snapshot_done")
    request("POST", "/users", {"name": f"User {saved}"}, 201)
    shell("kill -USR1 $(cat $N/raft.pid)")
    wait_until(lambda: log("raft").count("event=snapshot_done") > saved)


def users() -> str:
    return shell("curl -sf localhost:$P/users")


def starts_after_a_tear(lost_bytes: int, filler: bytes) -> None:
    create_and_save()
    before, cuts = users(), log("redis").count("event=redis_file_cut")
    down()
    whole = aof().read_bytes()
    torn = whole[: len(whole) - lost_bytes] + filler
    aof().write_bytes(torn)
    assert "event=redis_file_cut" in shell(UP)
    same(users(), before)
    same(log("redis").count("event=redis_file_cut"), cuts + 1)
    assert COPY.read_bytes() == torn
    assert list(NODE.glob("redis/torn*")) == [COPY]


def an_erasure_removes_the_copy() -> None:
    shell('curl -sf -X DELETE "localhost:$P/users/1?erase=true"')
    wait_until(lambda: "event=redis_renewed" in log("raft"))
    assert not COPY.exists()


def a_file_in_use_is_left_alone() -> None:
    down()
    up("ROLLCALL_ERASE_S=3600")  # No rewrite may replace the file meanwhile.
    with aof().open("ab") as file:
        file.write(ZEROS)
    assert "is stopped" in shell(TRIM, 1)
    down()
    with aof().open("rb"):
        assert "is stopped" in shell(TRIM, 1)
    assert ZEROS in aof().read_bytes()


def each_tear_is_cut_before_its_transaction() -> None:
    good = b"#TS:1700000000\r\n" + MULTI + HSET + EXEC + HSET
    last = MULTI + HSET + EXEC
    for length in range(len(last)):
        for filler in b"", ZEROS, GARBAGE:
            aof().write_bytes(good + last[:length] + filler)
            shell(TRIM)
            assert aof().read_bytes() == good


def damage_before_valid_commands_is_not_cut() -> None:
    # Redis itself would take the last kind for a truncated file, and cut it.
    for damage in ZEROS, GARBAGE, MULTI + ZEROS, HSET.replace(b"$10", b"$99"):
        aof().write_bytes(HSET + damage + HSET)
        assert f"offset={len(HSET)} " in shell(TRIM, 3)
        assert "valid commands follow" in shell('"$ROOT"/deploy/node redis --dir $N 2>&1', 1)
        assert aof().read_bytes() == HSET + damage + HSET


def a_snapshot_that_the_log_cannot_replace_is_missed() -> None:
    """The log of a restored node begins after its first snapshot."""
    shell('rm -r $N/{wal,redis,cluster} && "$ROLLCALL_BIN"/rollcallctl restore backup '
          "--dir $N/wal --cluster second")
    up()
    wait_until(lambda: not (NODE / "wal/restore").exists())
    down()
    whole = aof().read_bytes()
    aof().write_bytes(whole[: whole.index(EXEC) - 20] + ZEROS)
    said = shell(UP, 1)
    assert "event=redis_file_cut" in said and "snapshot" in said.split("raft says")[1], said
    shell("! curl -sf localhost:$P/users")


@pytest.mark.cluster(ROLLCALL_ERASE_S=2)
@pytest.mark.usefixtures("own_cluster")
def test_a_single_host_starts_and_serves_no_wrong_data() -> None:
    starts_after_a_tear(0, ZEROS)
    starts_after_a_tear(100, GARBAGE)
    shell('"$ROLLCALL_BIN"/rollcallctl backup backup --socket $N/raft.sock')
    an_erasure_removes_the_copy()
    a_file_in_use_is_left_alone()
    each_tear_is_cut_before_its_transaction()
    damage_before_valid_commands_is_not_cut()
    a_snapshot_that_the_log_cannot_replace_is_missed()
