#!/usr/bin/python3 -B
# test: compressed/backups_are_read_only_if_they_are_whole only_if_encrypted whole damaged
# test: compressed/backups_are_read_by_0_9_0_through_gzip needs=0.9.0 released
"""Every command that reads a backup, with gzip. The arguments name the functions to run."""
import gzip
import os
import random
import sys
from pathlib import Path

from harness import STACK, shell
from scim import request, same

os.chdir(STACK)
os.environ |= {"ROLLCALL_SOCKET": f"{STACK}/node-1/raft.sock", "ROLLCALL_DIR": "node-1/wal",
               "ROLLCALL_BACKUP_DIR": f"{STACK}/near"}
os.environ["PATH"] = os.environ["ROLLCALL_BIN"] + ":" + os.environ["PATH"]
# Random names hardly shrink, so the file fills the reader's buffer several times.
NAMES = [random.Random(number).randbytes(400).hex() for number in range(200)]
RESTORE = "restore {} --dir new --cluster new"
COMMANDS = ["check {}", "check {} --bounded", RESTORE, "directory load acme {}"]
SOURCES = [("", "file"), ("cat file |", "-")]


def only_if_encrypted():
    assert NAMES[0].encode() in PLAIN and NAMES[0].encode() in gzip.decompress(PACKED)


def whole():
    restored = set()
    for data in PLAIN, gzip.compress(PLAIN), gzip.compress(PLAIN[:9]) + gzip.compress(PLAIN[9:]):
        Path("file").write_bytes(data)
        for pipe, file in SOURCES:
            said = [shell(f"{pipe} rollcallctl {one.format(file)} 2>&1") for one in COMMANDS]
            assert " users=200 " in said[0] and " users=200 " in said[1], said
            same([user["name"] for user in request("GET", "/directories/acme/users").json], NAMES)
            restored.add(Path("new/restore").read_bytes())
            shell("rm -r new && rollcallctl directory remove acme")
    same(len(restored), 1)


def flipped(data, at):
    changed = bytearray(data)
    changed[at] ^= 1
    return changed


def damaged():
    """gzip's trailer has a checksum and a length, of four bytes each."""
    middle = len(PACKED) // 2
    cut = [PACKED[:end] for end in (1, 2, middle, -8, -1)]
    changed = [flipped(PACKED, at) for at in (2, middle, -8, -1)]
    longer = [PACKED + more for more in (b"\n", b"garbage", PACKED)]
    before_gzip = [gzip.compress(data) for data in (b"", PLAIN[:-1], flipped(PLAIN, middle))]
    for data in cut + changed + longer + before_gzip:
        Path("file").write_bytes(data)
        for pipe, file in SOURCES:
            for command in COMMANDS:
                shell(f"{pipe} rollcallctl {command.format(file)}", 3)
    assert not Path("new").exists()
    same(request("GET", "/directories/acme").status, 404)


def released():
    old = '"$ROOT/build/upgrade/0.9.0/build/debug/rollcallctl" '
    assert "gzip -dc" in shell(old + RESTORE.format("packed") + " 2>&1", 3)
    page = Path(os.environ["ROOT"], "docs/operate/upgrade.md").read_text()
    command, = (line for line in page.splitlines() if line.startswith("    age -d"))
    shell(command.replace("FILE", "near/*"))
    assert "users=200" in shell(old + RESTORE.format("rollcall.backup") + " 2>&1")


shell("rollcallctl directory add acme")
for name in NAMES:
    same(request("POST", "/directories/acme/users", {"name": name}).status, 201)
shell('"$ROOT/deploy/backup" && age-keygen -o backup.key')
shell('ROLLCALL_BACKUP_RECIPIENTS=$(age-keygen -y backup.key) "$ROOT/deploy/backup"')
shell("age -d -i backup.key near/*.age >packed && rollcallctl directory remove acme")
PLAIN, PACKED = next(STACK.glob("near/*.backup")).read_bytes(), Path("packed").read_bytes()
for case in sys.argv[1:]:
    globals()[case]()
print("passed")
