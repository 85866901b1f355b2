"""The log, Redis' files and the backups of a real node share a small tmpfs."""
import os
import secrets
import shutil
import subprocess
from pathlib import Path

import pytest

from harness import STACK, shell, up
from scim import same
from waiting import wait_until

pytestmark = pytest.mark.slow

MIB = 1 << 20
SCRIPT = os.environ["ROOT"] + "/deploy/backup"
VOLUME, FAR = STACK / "v", STACK / "far"
NODE, NEAR, FILLER = VOLUME / "node-1", VOLUME / "near", VOLUME / "filler"
SETTINGS = (f"ROLLCALL_DIR={NODE}/wal ROLLCALL_SOCKET={NODE}/raft.sock "
            f"ROLLCALL_BACKUP_DIR={NEAR} ROLLCALL_BACKUP_KEEP=60 ROLLCALL_BACKUP_KEEP_DAYS=0")
REMOTE = f"ROLLCALL_BACKUP_REMOTE=:local:{FAR} ROLLCALL_BACKUP_REMOTE_ENCRYPTS=yes"


def back_up(settings: str = "", option: str = "--and-copy", code: int = 0) -> str:
    return shell(f"{SETTINGS} {settings} {SCRIPT} {option} 2>&1", code)


def serials(folder: Path = NEAR) -> list[int]:
    return sorted(int(path.name.split("-")[3]) for path in folder.rglob("rollcall-*"))


def write_users(count: int) -> None:
    """Each has a random name of a kilobyte, which gzip hardly shortens."""
    names = (secrets.token_urlsafe(750) for _ in range(count))
    (STACK / "many").write_text("".join(f'{{"name":"{name}","email":""}}\n' for name in names))
    shell(f'"$ROLLCALL_BIN"/rollcallctl import - --socket {NODE}/raft.sock <many')


def leave_free(mebibytes: int) -> None:
    FILLER.unlink(missing_ok=True)
    shell(f"fallocate -l {shutil.disk_usage(VOLUME).free - mebibytes * MIB} {FILLER}")


def copied_files_give_way() -> None:
    key = shell("age-keygen | age-keygen -y").strip()
    leave_free(20)
    for _ in range(5):
        assert "warning" not in back_up(f"{REMOTE} ROLLCALL_BACKUP_RECIPIENTS={key}")
        assert shutil.disk_usage(VOLUME).free > 16 * MIB
    same([serials(), serials(FAR)], [[5], [1, 2, 3, 4, 5]])


def an_idle_timer_leaves_the_remote_alone() -> None:
    traced = f"{REMOTE} bash -x"
    assert "rclone lsf" not in back_up(traced, "--catch-up")
    shell(f"touch -d '-5 minutes' {NEAR}/.*.copy.lock")
    assert "rclone lsf" in back_up(traced, "--catch-up")
    back_up(REMOTE, "")
    assert "copied" in back_up(REMOTE, "--catch-up")


def files_without_a_copy_go_last_and_with_a_warning() -> None:
    FILLER.unlink()
    for _ in range(3):
        back_up("ROLLCALL_BACKUP_COPY=false", code=1)
    same(serials(), [6, 7, 8, 9])
    (STACK / "flaky").write_text("case $1 in *-00000007-*) exit 1; esac")
    back_up("ROLLCALL_BACKUP_COPY='sh flaky'", "--copy", 1)
    leave_free(1)
    lines = back_up(option="--if-due").splitlines()
    same([("-00000007-" in line, "warning" in line) for line in lines],
         [(False, False), (False, False), (True, True)])
    same(serials(), [9])


def a_backup_fails_before_a_write_and_the_newest_stays() -> None:
    leave_free(24)
    assert "saved" in back_up()
    leave_free(12)
    assert "too little space" in back_up(code=1)
    same(serials(), [10])
    write_users(100)


def copies_of_a_replaced_cluster_give_way() -> None:
    names = [f"rollcall-{'0' * 12}-1-{serial:08}-20260101T000000Z.backup" for serial in (1, 2, 3)]
    for name in names:
        (NEAR / name).write_text("old")
    for name in names[1:]:
        (NEAR / f".{name}.copied-1").touch()
    back_up(option="--if-due")
    same(serials(), [1, 3, 10])


def data_grows_between_backups() -> None:
    FILLER.unlink()
    for _ in range(3):
        back_up()
    same(serials(), [1, 3, 10, 11, 12, 13])
    # The loop's own pause never ends here, as if the next backup were far away.
    (STACK / "asleep").write_text("sleep() { exec env sleep 600; }")
    command = f"{SETTINGS} BASH_ENV={STACK}/asleep exec {SCRIPT} --loop"
    with subprocess.Popen(["bash", "-c", command]) as loop:
        try:
            write_users(25000)
            wait_until(lambda: 10 not in serials())
        finally:
            loop.terminate()
    assert 13 in serials()
    write_users(100)


def a_volume_that_backups_have_filled_takes_writes_again() -> None:
    (newest,) = NEAR.glob("rollcall-*-00000013-*")
    leave_free(0)
    FILLER.rename(NEAR / newest.name.replace("-00000013-", "-00000004-"))
    back_up(option="--if-due")
    write_users(9000)  # They need a new segment of the log.


def the_base_of_the_newest_changes_stays() -> None:
    for settings in "", REMOTE:
        shell(f"rm -f {NEAR}/rollcall-* {FILLER}")
        for is_full in True, False, True, False, False:
            shell(f"rm -f {NODE}/wal/backed-up" + is_full * f" {NODE}/wal/backup-base")
            back_up(f"{settings} ROLLCALL_BACKUP_FULL_S=3600", "--if-due")
        back_up(settings, "--copy")
        *_, base, _, newest = serials()
        leave_free(1)
        back_up(option="--if-due")
        same(serials(), [base, newest])


@pytest.mark.needs("mounts")
@pytest.mark.cluster(nodes=0)
@pytest.mark.usefixtures("own_cluster")
def test_backups_give_way_to_writes_on_a_small_volume() -> None:
    shell(f"mkdir {VOLUME} && mount -t tmpfs -o size=96m,mode=700 volume {VOLUME}")
    try:
        up(folder=str(VOLUME))
        write_users(1200)
        the_base_of_the_newest_changes_stays()
        shell(f"rm -r {NEAR} {FAR} {FILLER} {NODE}/wal/backup-*")
        copied_files_give_way()
        an_idle_timer_leaves_the_remote_alone()
        files_without_a_copy_go_last_and_with_a_warning()
        a_backup_fails_before_a_write_and_the_newest_stays()
        copies_of_a_replaced_cluster_give_way()
        data_grows_between_backups()
        a_volume_that_backups_have_filled_takes_writes_again()
    finally:
        shell(f'"$ROOT"/deploy/local down --dir {VOLUME} && umount --lazy {VOLUME}')
