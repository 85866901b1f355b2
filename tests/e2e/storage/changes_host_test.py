"""The container with the backup settings of the recommended host loses its volume under load."""
import itertools
import os
import re
import signal
import subprocess
from contextlib import suppress
from http.client import HTTPException
from pathlib import Path
from threading import Thread

import pytest

from entry import KEY, LOG, PORT, RECIPIENT, TOP, USER
from entry import execute, lose_volumes, make_root, serving, start
from harness import STACK, shell
from scim import same
from waiting import wait_until
from web import CLOSE, bearer, send

pytestmark = pytest.mark.slow

TOKEN = "the-administrators-token"
FAR = STACK / "far/rollcall"
CTL = '"$ROLLCALL_BIN"/rollcallctl'
SECTOR_BYTES, TAIL_COPIES_BYTES = 512, 8192  # raft/wire/record.h, raft/wal/tail_copy.h
SHIPPED = Path(os.environ["ROOT"], "deploy/container/one-host/.env").read_text()
HOST = dict(re.findall(r"^(ROLLCALL_BACKUP_\w+)=(.+)", SHIPPED, re.M)) | {
    "ROLLCALL_ADMIN_TOKEN": TOKEN,
    "ROLLCALL_BACKUP_INTERVAL_S": "1",
    "ROLLCALL_BACKUP_REMOTE": "vault:/far",
    "ROLLCALL_BACKUP_RECIPIENTS": RECIPIENT,
    "RCLONE_CONFIG_VAULT_TYPE": "local",
}


def scim(method: str, path: str, body: dict | None = None) -> dict:
    answer = send(PORT, method, f"/scim/v2/Users{path}", body, bearer(TOKEN) | CLOSE)
    if answer.status >= 300:
        raise ConnectionError(answer.status)
    return answer.json if answer.body else {}


def write_until_killed() -> None:
    """Most users are deleted again, so that the changes have removals too."""
    with suppress(OSError, HTTPException):
        for number in itertools.count():
            user = scim("POST", "", {"userName": f"person{number}"})
            scim("PUT", f"/{user['id']}", user | {"active": False})
            if number % 3:
                scim("DELETE", f"/{user['id']}")


def copies() -> list[str]:
    return sorted(path.name for path in FAR.glob("rollcall-*"))


def send_all(number: signal.Signals) -> None:
    """Signals the container's processes, which are those in its root."""
    for root in Path("/proc").glob("[0-9]*/root"):
        with suppress(OSError):
            if root.readlink() == TOP:
                os.kill(int(root.parent.name), number)


def kill_under_load() -> None:
    """The container is stopped in order to look at the remote, until its newest file is changes."""
    entry, writer = start(HOST), Thread(target=write_until_killed)

    def has_copied_changes() -> bool:
        send_all(signal.SIGSTOP)
        if len(copies()) >= 3 and ".since_" in copies()[-1]:
            return True
        send_all(signal.SIGCONT)
        return False

    try:
        wait_until(lambda: "runs on http" in LOG.read_text())
        writer.start()
        wait_until(has_copied_changes)
    finally:
        for _ in range(2):  # A process may have forked meanwhile.
            send_all(signal.SIGKILL)
        entry.wait()
    writer.join()


def field(name: str, text: str) -> str:
    return re.search(rf"\b{name}=(\w+)", text)[1]


def digest_of_old_log(index: int) -> str:
    """Marks the sectors after this entry as unused in the saved log, and replays the rest."""
    dump = shell(f"{CTL} wal dump old-log")
    if later := re.search(rf"^(\S+) offset=(\d+) type=entry index={index + 1} ", dump, re.M):
        segment, end = STACK / "old-log" / later[1], int(later[2])
        content = segment.read_bytes()
        unused = content[-TAIL_COPIES_BYTES - SECTOR_BYTES:-TAIL_COPIES_BYTES]
        sectors = (unused[:24] + offset.to_bytes(8, "little") + unused[32:]  # Each has its offset.
                   for offset in range(end, len(content), SECTOR_BYTES))
        segment.write_bytes(content[:end] + b"".join(sectors))
    with subprocess.Popen(["redis-server", "--port", "0", "--unixsocket", "empty.sock"], cwd=STACK,
                          stdout=subprocess.DEVNULL) as redis:
        try:
            wait_until((STACK / "empty.sock").exists)
            shell(f"{CTL} recover replayed --accept-loss --dir old-log --redis $PWD/empty.sock")
        finally:
            redis.kill()
    replayed = shell(f"{CTL} check replayed")
    same(int(field("index", replayed)), index)
    return field("digest", replayed)


@pytest.mark.needs("namespaces")
@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_a_lost_host_returns_with_the_state_of_its_old_log() -> None:
    make_root()
    os.chown(FAR.parent, USER, USER)
    kill_under_load()
    shell("cp -r data/node/wal old-log")
    lose_volumes()
    shell("rm -f far/rollcall/.*.partial")
    newest = copies()[-1]
    base = re.sub(r"-\d+-\w+\.since_(\d+)_(\w+)", r"-\1-\2.backup", newest)

    (FAR / base).rename(STACK / "base")
    said = execute(HOST, "restore", "--from-remote", text=KEY, code=1)
    assert f"{base}, which is missing. Nothing was changed" in said, said
    (STACK / "base").rename(FAR / base)
    pipeline = f"/source/deploy/container/entry print {newest} | rollcallctl check -"
    printed = execute(HOST, "bash", "-c", pipeline, text=KEY)

    assert newest in execute(HOST, "restore", "--from-remote", text=KEY)
    same(shell("ls data/node/tmp"), "")
    staged = shell(f"{CTL} check data/node/wal/restore")
    same(field("digest", printed), digest_of_old_log(int(field("index", printed))))
    same(field("users", staged), field("users", printed))
    with serving(HOST):
        same(scim("GET", "?count=0")["totalResults"], int(field("users", printed)))
    assert int(field("users", printed)) > 0
