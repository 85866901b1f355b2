"""A container takes backups by default, and gives a remote only encrypted ones."""
import os

import pytest

from entry import LOG, PORT, RECIPIENT, USER, execute, lose_volumes, make_root, serving
from harness import STACK
from web import CLOSE, bearer, send

TOKEN = "the-administrators-token"
HOST = {"ROLLCALL_ADMIN_TOKEN": TOKEN}
REMOTE = HOST | {"ROLLCALL_BACKUP_REMOTE": "vault:/far", "RCLONE_CONFIG_VAULT_TYPE": "local"}

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("namespaces"),
    pytest.mark.cluster(nodes=0),
    pytest.mark.usefixtures("own_cluster"),
]


def test_a_backup_is_taken_without_a_setting() -> None:
    make_root()
    with serving(HOST):
        execute(HOST, "backup")
    backup = max(STACK.glob("data/node/backups/*.backup"))

    # No cluster prunes the files of another, so the report names them.
    path = f"/data/node/backups/{backup.name}"
    restored = HOST | {"ROLLCALL_CLUSTER": "second"}
    assert "    /data/node/backups/rollcall-" in execute(restored, "restore", path)
    with serving(restored, until="backup: saved"):
        assert backup.exists()


def test_an_empty_value_switches_backups_off() -> None:
    make_root()
    off = HOST | {"ROLLCALL_BACKUP_DIR": ""}
    with serving(off):
        assert "ROLLCALL_BACKUP_DIR" in execute(off, "backup", code=1)
    assert not (STACK / "data/node/backups").exists()


def test_a_remote_without_a_key_gets_nothing_and_stops_no_start() -> None:
    make_root()
    os.chown(STACK / "far", USER, USER)
    with serving(REMOTE, until="backup: saved"):
        assert "ROLLCALL_BACKUP_RECIPIENTS" in LOG.read_text()
        assert send(PORT, "POST", "/users", {"name": "Ann"}, bearer(TOKEN) | CLOSE).status == 201
        assert "ROLLCALL_BACKUP_RECIPIENTS" in execute(REMOTE, "backup", code=1)
        assert not list(STACK.glob("far/*/*.backup*"))
        execute(REMOTE | {"ROLLCALL_BACKUP_REMOTE_ENCRYPTS": "yes"}, "backup")

    # The plain copy stands for one that an earlier release has made.
    lose_volumes()
    restoring = REMOTE | {"ROLLCALL_RESTORE": "rollcall", "ROLLCALL_CLUSTER": "second"}
    with serving(restoring):
        assert b"Ann" in send(PORT, "GET", "/users", headers=bearer(TOKEN) | CLOSE).body
    lose_volumes()
    execute(REMOTE, "restore", "--from-remote", "rollcall")
    with serving(REMOTE | {"ROLLCALL_BACKUP_RECIPIENTS": RECIPIENT}, until="backup: copied"):
        assert list(STACK.glob("far/rollcall-*/*.backup.age"))
