"""What a restore checks, and which backups it offers. The backup is one of release 0.12.0."""
import os
import re
import struct
from pathlib import Path

import pytest

from entry import BASE, execute, lose_volumes, make_root, refused
from harness import STACK, shell
from scim import same

FORMATS = Path(os.environ["ROOT"], "tests/formats")
GOOD = (FORMATS / "4aa43ab5/backup").read_bytes()
CTL = '"$ROLLCALL_BIN/rollcallctl"'
HOST = {"ROLLCALL_BACKUP_REMOTE": "vault:/far", "RCLONE_CONFIG_VAULT_TYPE": "local"}
SERIES = "old/rollcall-aaaaaaaaaaaa-1"
FULL = f"{SERIES}-00000001-20200101T000000Z.backup"
CHANGES = f"{SERIES}-00000002-20200102T000000Z.since_00000001_20200101T000000Z"
ORPHAN = f"{SERIES}-00000004-20200104T000000Z.since_00000003_20200103T000000Z"

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("namespaces"),
    pytest.mark.cluster(nodes=0),
    pytest.mark.usefixtures("cluster"),
]


def lose_host() -> None:
    """This is no fixture, because fixtures also run outside the test's namespaces."""
    make_root()
    lose_volumes()
    shell("rm -rf far/old && mkdir -m 755 far/old")
    upload(FULL, GOOD)


def upload(name: str, content: bytes) -> None:
    (STACK / "far" / name).write_bytes(content)
    (STACK / "far" / name).chmod(0o644)


def crc32c(data: bytes) -> bytes:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82F63B78 if crc & 1 else 0)
    return struct.pack("<I", crc ^ 0xFFFFFFFF)


@pytest.fixture(scope="module")
def invalid() -> bytes:
    """Returns a backup with changed rows, but with the right checksums (raft/wire/backup.h)."""
    rest, sealed, chain = GOOD.replace(b"example", b"exampl\xff"), b"", bytes(4)
    while rest:
        end = 32 + int.from_bytes(rest[12:16], "little")
        header = rest[4:24] + chain + crc32c(rest[32:end])
        chain = crc32c(header)
        sealed += chain + header + rest[32:end]
        rest = rest[end:]
    return sealed


def test_checksums_find_damage_but_no_invalid_row(invalid):
    flipped = GOOD[:999] + bytes([GOOD[999] ^ 1]) + GOOD[1000:]
    for content, code in (GOOD[:-1], 3), (GOOD + b"x", 3), (flipped, 3), (invalid, 0):
        (STACK / "file").write_bytes(content)
        shell(f"{CTL} check file --checksums", code)
        shell(f"{CTL} restore file --dir wal.new --cluster new --ignore-clock", 3)
        assert not (STACK / "wal.new").exists()


def test_the_backup_of_each_release_keeps_its_contents():
    def contents(said: str) -> str:
        return said[said.index(" users="):]

    for path in FORMATS.glob("*/backup"):
        if path.parent.name == "f6ed74a":  # No later release reads its format.
            continue
        said = shell(f"{CTL} check '{path}'")
        same(shell(f"{CTL} check '{path}' --checksums").strip(), said.split(" backup_format")[0])
        shell(f"rm -rf log && {CTL} restore '{path}' --dir log --cluster new --ignore-clock")
        same(contents(shell(f"{CTL} check log/restore")), contents(said))


def test_only_the_restore_validates_rows_and_a_refusal_changes_nothing(invalid):
    lose_host()
    spy = STACK / "backups/rollcallctl"
    spy.write_text('#!/bin/sh\necho "$@" >>/backups/calls\nexec /programs/rollcallctl "$@"\n')
    shell("chmod 755 backups/rollcallctl && install -m 666 /dev/null backups/calls")
    execute(HOST | {"PATH": "/backups:" + BASE["PATH"]}, "restore", "--from-remote",
            "--ignore-clock")
    same(shell("grep ^check backups/calls"), "check - --checksums\n")

    snapshot = "find data -type f -size +0 -exec cksum {} + | sort"
    before = shell(snapshot)
    upload(FULL, invalid)
    said = execute(HOST, "restore", "--from-remote", FULL, code=1)
    assert f"{FULL} is damaged" in said and "To choose a backup above" in said, said
    same(shell(snapshot), before)


def test_print_still_validates_rows(invalid):
    lose_host()
    upload(FULL, invalid)
    assert "is damaged" in execute(HOST, "print", FULL, code=1)


def test_changes_without_their_base_are_marked_or_not_offered():
    lose_host()
    upload(CHANGES, b"")
    upload(ORPHAN, b"")
    marked = f"{ORPHAN} (unusable: its base is missing)"
    said = execute(HOST, "restore", "--from-remote", code=1)
    same(re.findall(r"UTC +remote +(.*)", said), [FULL, CHANGES, marked])
    refused(HOST, marked)
    by_setting = HOST | {"ROLLCALL_RESTORE": "old"}
    same(re.findall(r"ROLLCALL_RESTORE=(.*)", refused(by_setting)), [FULL, CHANGES])
    (STACK / "far" / FULL).unlink()
    refused(by_setting, "has no full backup")
