"""Copies of changes to a remote that has lost their base, with a folder as remote."""
import os
import re
import shutil
from pathlib import Path

import pytest

from harness import STACK, shell
from scim import same

pytestmark = pytest.mark.slow

NEAR, FAR, WAL = STACK / "near", STACK / "far/rollcall", STACK / "node-1/wal"
SCRIPT = '"$ROOT/deploy/backup"'


@pytest.fixture(scope="module")
def taken(cluster: Path) -> list[str]:
    """Takes a base, copies it, and takes changes."""
    os.environ |= {
        "ROLLCALL_SOCKET": f"{STACK}/node-1/raft.sock", "ROLLCALL_DIR": str(WAL),
        "ROLLCALL_BACKUP_DIR": str(NEAR), "ROLLCALL_BACKUP_FULL_S": "3600",
        "ROLLCALL_BACKUP_REMOTE": f"vault:{FAR.parent}", "ROLLCALL_BACKUP_REMOTE_ENCRYPTS": "yes",
        "RCLONE_CONFIG": "/dev/null", "RCLONE_CONFIG_VAULT_TYPE": "local",
    }
    shell(f"{SCRIPT} --and-copy && rm node-1/wal/backed-up && {SCRIPT} --if-due")
    shell("mkdir saved && cp -a near far saved")
    base, changes = sorted(path.name for path in NEAR.glob("rollcall-*"))
    assert ".since_" in changes
    return [base, changes]


@pytest.fixture(autouse=True)
def changes_wait_for_their_copy(taken: list[str]) -> None:
    shell("rm -rf bin near far && cp -a saved/* .")


def copy(variables: str = "") -> list[str]:
    return re.findall(r"copied \S+/(\S+)", shell(f"{variables} {SCRIPT} --copy 2>&1"))


def with_program(name: str, text: str) -> str:
    """The script searches ROLLCALL_BIN first. PATH may come after the system's own folder."""
    shell('mkdir bin && ln -s "$ROLLCALL_BIN/rollcallctl" bin')
    (STACK / "bin" / name).write_text(text)
    (STACK / "bin" / name).chmod(0o700)
    return f"ROLLCALL_BIN={STACK}/bin"


@pytest.mark.parametrize("loss", ["rm -r far", "rm {}", "mv {0} {0}.old", "truncate -s -1 {}",
                                  "truncate -s 0 {}", "echo >>{}"])
def test_one_run_makes_the_remote_whole(taken, loss):
    shell(loss.format(f"far/rollcall/{taken[0]}"))
    same(copy(), taken)
    shell("diff -x '.*' -x '*.old' near far/rollcall")
    assert not (WAL / "uncopied").exists()


def test_a_run_without_new_changes_notices_a_truncated_base(taken):
    same(copy(), taken[1:])
    os.truncate(FAR / taken[0], 10)
    same(copy() + copy(), taken[:1])


def test_a_truncated_local_base_replaces_no_good_copy(taken):
    os.truncate(NEAR / taken[0], 10)
    same(copy() + copy(), taken[1:])


@pytest.mark.parametrize("listing", ["echo AccessDenied; exit 1", "exit 5", "echo '-1;{}'; exit"])
def test_only_changes_are_copied_without_a_listing_of_sizes(taken, listing):
    variables = with_program("rclone", f"""#!/bin/sh
        if [ "$1" = lsf ]; then touch bin/listed; {listing.format(taken[0])}; fi
        exec {shutil.which("rclone")} "$@"
        """)
    same(copy(variables), taken[1:])
    assert (STACK / "bin/listed").exists()
    assert not (WAL / "uncopied").exists()


def test_a_listing_that_hangs_gets_less_time_than_an_upload(taken):
    """The stand-in for `timeout` notes the limit of each listing, and lets it expire at once."""
    variables = with_program("timeout", f"""#!/bin/sh
        case "$*" in *" lsf "*) echo $4 >>limits; exit 124 ;; esac
        exec {shutil.which("timeout")} "$@"
        """)
    same(copy(variables), taken[1:])
    same(shell("cat limits").split(), ["20", "60"])
