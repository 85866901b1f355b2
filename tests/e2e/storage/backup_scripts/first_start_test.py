"""The container with an empty volume and a remote.

The remote begins with two backups of the cluster `rollcall`. Only the newer has the user Ann.
"""
import os
import signal
import socket
from pathlib import Path

import pytest

from entry import KEY, LOG, PORT, RECIPIENT, USER, Variables
from entry import execute, lose_volumes, make_root, refused, serving, start
from harness import STACK, shell
from scim import same
from waiting import wait_until
from web import CLOSE, bearer, send

TOKEN = "the-administrators-token"
HOST = {
    "ROLLCALL_ADMIN_TOKEN": TOKEN,
    "ROLLCALL_BACKUP_REMOTE": "vault:/far",
    "ROLLCALL_BACKUP_RECIPIENTS": RECIPIENT + "\n",
    "RCLONE_CONFIG_VAULT_TYPE": "local",
}
RESTORE = HOST | {"ROLLCALL_RESTORE": "rollcall", "ROLLCALL_CLUSTER": "rollcall-2",
                  "ROLLCALL_RESTORE_KEY": KEY}

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("namespaces"),
    pytest.mark.cluster(nodes=0),
    pytest.mark.usefixtures("cluster"),
]


def add(name: str) -> None:
    same(send(PORT, "POST", "/users", {"name": name}, bearer(TOKEN) | CLOSE).status, 201)


def has(name: str) -> bool:
    answer = send(PORT, "GET", "/users", headers=bearer(TOKEN) | CLOSE)
    same(answer.status, 200)
    return f'"{name}"'.encode() in answer.body


def reset() -> None:
    lose_volumes()
    shell("rm -r far/* && cp -a original far/rollcall")


def prepare_host() -> list[Path]:
    """Returns the older and the newer backup. The first test takes them for all."""
    make_root()
    if not (STACK / "original").exists():
        os.chown(STACK / "far", USER, USER)
        with serving(HOST, until="backup: copied"):
            add("Ann")
            execute(HOST, "backup")
        rename(min(STACK.glob("far/rollcall/*")), 4, "2020")  # Both may be from the same second.
        shell("cp -a far/rollcall original")
    reset()
    return sorted(STACK.glob("far/rollcall/*"))


def restores_ann(variables: Variables) -> bool:
    with serving(variables):
        return has("Ann")


def test_no_listing() -> None:
    prepare_host()
    refused(HOST | {"ROLLCALL_BACKUP_REMOTE": "vault:/far/typo"}, "no such bucket or folder")
    refused(HOST | {"ROLLCALL_BACKUP_REMOTE": "typo:/far"}, "cannot be listed")
    refused(HOST | {"ROLLCALL_BACKUP_REMOTE": "/far"}, "ROLLCALL_BACKUP_REMOTE", "colon")


def test_a_silent_remote_ends_the_start() -> None:
    prepare_host()
    with socket.create_server(("127.0.0.1", 0)) as server:
        log = refused({
            "ROLLCALL_BACKUP_REMOTE": "vault,secret_access_key=hidden:bucket",
            "RCLONE_CONFIG_VAULT_TYPE": "s3",
            "RCLONE_CONFIG_VAULT_PROVIDER": "Other",
            "RCLONE_CONFIG_VAULT_ENDPOINT": f"http://127.0.0.1:{server.getsockname()[1]}",
            "RCLONE_CONFIG_VAULT_ACCESS_KEY_ID": "test",
        }, "vault:bucket cannot be listed", "no listing in 30 s")
    assert "hidden" not in log


def test_wrong_settings() -> None:
    older, newer = prepare_host()
    advice = newer.name, "ROLLCALL_RESTORE=rollcall\n    ROLLCALL_CLUSTER=rollcall-2"
    assert older.name not in refused(HOST | {"ROLLCALL_ADMIN_TOKEN": ""}, *advice)
    refused(HOST | {"ROLLCALL_CLUSTER": "new"}, *advice)
    refused(RESTORE | {"ROLLCALL_CLUSTER": "rollcall"}, "a name without backups", *advice)
    refused(RESTORE | {"ROLLCALL_RESTORE": "roll.*"}, "no backups of that cluster", *advice)
    refused(RESTORE | {"ROLLCALL_RESTORE": "rollcall/typo"}, "has no file", older.name)
    refused(RESTORE | {"ROLLCALL_BACKUP_REMOTE": "vault:/backups"}, "has no backups")
    refused(RESTORE | {"ROLLCALL_BACKUP_REMOTE": ""}, "needs ROLLCALL_BACKUP_REMOTE")


def test_wrong_key() -> None:
    prepare_host()
    refused(RESTORE | {"ROLLCALL_RESTORE_KEY": ""}, "is encrypted")
    for key in shell("age-keygen").split()[-1], KEY.split()[-1][:-1]:
        assert key not in refused(RESTORE | {"ROLLCALL_RESTORE_KEY": key}, "does not decrypt")


def test_cluster_folder() -> None:
    older, newer = prepare_host()
    for variables in HOST, RESTORE:
        refused(variables | {"ROLLCALL_BACKUP_REMOTE": "vault:/far/rollcall/"},
                "outside a cluster's folder", newer.name)
    # Copies from before the remote was set do not prevent a restore.
    shell(f"cp {older} far")
    refused(HOST, "ROLLCALL_RESTORE=rollcall\n")


def test_line_ends() -> None:
    prepare_host()
    refused(HOST | {"ROLLCALL_BACKUP_REMOTE": "vault:/far\r"}, "carriage returns")
    pasted = {"ROLLCALL_BACKUP_REMOTE": "vault:/far/\n", "ROLLCALL_RESTORE": "rollcall/\r\n",
              "ROLLCALL_RESTORE_KEY": KEY.replace("\n", "\r\n") + "\r\n"}
    with serving(RESTORE | pasted, until="backup: copied"):
        assert has("Ann") and list(STACK.glob("far/rollcall-2/*.age"))


def test_placeholder() -> None:
    prepare_host()
    refused(RESTORE | {"ROLLCALL_RESTORE_KEY": "AGE-SECRET-KEY-1…"}, "is encrypted")


def test_interrupted() -> None:
    prepare_host()
    entry = start(RESTORE | {"RCLONE_BWLIMIT": "1B"})
    wait_until((STACK / "data/node/tmp/download").exists)
    os.killpg(entry.pid, signal.SIGKILL)
    entry.wait()
    shell("flock data/node/.container true")
    refused(HOST, "has backups")
    assert restores_ann(RESTORE)


def test_trial() -> None:
    older, _ = prepare_host()
    variables = RESTORE | {"ROLLCALL_RESTORE": f"rollcall/{older.name}",
                           "ROLLCALL_CLUSTER": "trial", "ROLLCALL_BACKUP_KEEP": "1"}
    with serving(variables, until="backup: copied"):
        assert not has("Ann")
        execute(variables, "backup")
    shell("diff -r original far/rollcall")
    lose_volumes()
    assert restores_ann(RESTORE)
    assert "rollcall had been replaced by trial" in LOG.read_text()


def test_left_set() -> None:
    prepare_host()
    with serving(RESTORE, until="backup: copied"):
        add("Bob")
        seen = shell("cat /proc/$(cat data/node/raft.pid)/environ entry.log")
        assert "AGE-SECRET" not in seen and "DEPLOY_RESTORE_KEY_IS_SET=yes" in seen
    # A volume with data starts without the remote.
    with serving(RESTORE | {"RCLONE_CONFIG_VAULT_TYPE": "broken"}, until="KEY is still set"):
        assert has("Bob")
    lose_volumes()
    refused(RESTORE, "ROLLCALL_RESTORE=rollcall-2\n    ROLLCALL_CLUSTER=rollcall-3")


def test_member() -> None:
    prepare_host()
    assert not restores_ann(RESTORE | {"ROLLCALL_MEMBERS": f"1=127.0.0.1:{PORT + 1}"})
    assert "ROLLCALL_RESTORE is ignored" in LOG.read_text()


def test_damaged() -> None:
    older, newer = prepare_host()
    whole = newer.read_bytes()
    for content in b"", whole[:-1]:
        newer.write_bytes(content)
        refused(RESTORE, f"{newer.name} is damaged", f"ROLLCALL_RESTORE=rollcall/{older.name}")
    assert not restores_ann(RESTORE | {"ROLLCALL_RESTORE": f"rollcall/{older.name}"})


def rename(file: Path, field: int, value: str) -> Path:
    fields = file.name.split("-")
    fields[field] = value + fields[field][len(value):]
    return file.rename(file.with_name("-".join(fields)))


def test_misleading_names() -> None:
    """A clock was ahead, a clock was behind, and the serial numbers began again."""
    older, newer = prepare_host()
    for file, field, value in (older, 4, "2999"), (newer, 4, "1999"), (older, 3, "00000050"):
        reset()
        rename(file, field, value)
        assert restores_ann(RESTORE), value


def test_shared_name() -> None:
    older, newer = prepare_host()
    other = rename(newer, 1, "0" * 12)
    refused(RESTORE, "several clusters", older.name, other.name)


def test_clock_behind() -> None:
    prepare_host()
    [library] = Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1")
    wrapper = STACK / "far/rollcallctl"
    wrapper.write_text(f"#!/bin/sh\n[ $1 != restore ] || export LD_PRELOAD={library} FAKETIME=-9d "
                       'ASAN_OPTIONS=verify_asan_link_order=0\nexec /programs/rollcallctl "$@"\n')
    wrapper.chmod(0o755)
    behind = RESTORE | {"PATH": "/far:/programs:/usr/local/bin:/usr/bin:/usr/sbin"}
    refused(behind, "clock is behind", "ROLLCALL_RESTORE_IGNORE_CLOCK=yes")
    assert restores_ann(behind | {"ROLLCALL_RESTORE_IGNORE_CLOCK": "yes"})
