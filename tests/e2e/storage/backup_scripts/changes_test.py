"""Scheduled backups that hold only changes, at three real nodes and with a folder as remote."""
import itertools
import os
import re
import secrets
import shlex
import time
from pathlib import Path

import pytest

from entry import KEY, RECIPIENT
from harness import STACK, kill, shell, up
from scim import Directory, request, same
from waiting import wait_until

NEAR, FAR, WAL = STACK / "near", STACK / "far/rollcall", STACK / "node-1/wal"
SCRIPT = shlex.quote(os.environ["ROOT"] + "/deploy/backup")
CTL = shlex.quote(os.environ["ROLLCALL_BIN"] + "/rollcallctl")
PLAIN = "ROLLCALL_BACKUP_RECIPIENTS="
numbers = itertools.count()

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=3)]


@pytest.fixture(autouse=True)
def acme(cluster: Path) -> Directory:
    """Its users make a full backup much larger than some changes."""
    os.environ |= {
        "ROLLCALL_SOCKET": f"{STACK}/node-1/raft.sock", "ROLLCALL_DIR": str(WAL),
        "ROLLCALL_BACKUP_DIR": str(NEAR), "ROLLCALL_BACKUP_KEEP": "3",
        "ROLLCALL_BACKUP_FULL_S": "3600", "ROLLCALL_BACKUP_RECIPIENTS": RECIPIENT,
        "ROLLCALL_BACKUP_REMOTE": f"vault:{FAR.parent}", "ROLLCALL_BACKUP_REMOTE_ENCRYPTS": "yes",
        "RCLONE_CONFIG": "/dev/null", "RCLONE_CONFIG_VAULT_TYPE": "local",
    }
    shell("rm -rf near far node-*/wal/{backup-*,copied-to,copy-findings,uncopied}")
    (STACK / "key").write_text(KEY)
    directory = Directory(f"acme{next(numbers)}")
    add_people(directory, 40)
    return directory


def add_people(directory: Directory, count: int) -> list[str]:
    return [directory.user(secrets.token_hex(8), title=secrets.token_urlsafe(150))
            for _ in range(count)]


def run(option: str, variables: str = "", code: int = 0) -> str:
    return shell(f"{variables} {SCRIPT} {option} 2>&1", code)


def scheduled(variables: str = "") -> str:
    """Returns the name of the backup that a due run takes."""
    shell("rm -f node-*/wal/backed-up")
    said = run("--if-due", variables)
    assert "failed" not in said, said
    return re.search(r"saved \S+/(\S+)", said)[1]


def kinds(folder: Path = NEAR) -> str:
    """Returns a letter for each file: F for a full backup, and c for changes."""
    return "".join("c" if ".since_" in name else "F" for name in names(folder))


def names(folder: Path = NEAR) -> list[str]:
    return sorted(path.name for path in folder.glob("rollcall-*"))


def base_of(name: str) -> str:
    return re.sub(r"-\d+-\w+\.since_(\d+)_(\w+)", r"-\1-\2.backup", name)


def summary(command: str) -> list[str]:
    said = shell(f"set -o pipefail; {command} | {CTL} check -")
    return [re.search(rf" {field}=(\d+)", said)[1] for field in ("index", "rows", "digest")]


def printed(name: str, variables: str = "") -> list[str]:
    return summary(f"{variables} {SCRIPT} --print {name} <key")


def exact_backup(variables: str = "") -> str:
    """Takes a scheduled backup that equals a full one. The leader's upkeep may come between."""
    def take() -> str | None:
        name = scheduled(variables)
        merged, full = printed(name, variables), summary(f"{CTL} backup -")
        if merged[0] != full[0]:
            return None
        same(merged, full)
        return name
    return wait_until(take)


def damage(path: Path) -> None:
    content = bytearray(path.read_bytes())
    content[len(content) // 2] ^= 1
    times = path.stat()
    path.write_bytes(content)
    os.utime(path, (times.st_atime, times.st_mtime))


@pytest.mark.parametrize("variables", ["", PLAIN])
def test_changes_and_their_base_equal_a_full_backup(acme: Directory, variables: str) -> None:
    changed, deleted = add_people(acme, 2)
    erased = acme.user("erased-person", externalId="erased-key", emails=[{"value": "erased@x"}])
    acme.group(changed, deleted, erased)
    base = scheduled(variables)
    acme.patch(changed, ("replace", "title", "baker"))
    acme.delete(deleted)
    add_people(acme, 2)
    same(request("DELETE", f"{acme.root}/users/{erased}?erase=true").status, 204)
    name = exact_backup(variables)
    assert name != base == base_of(name)
    assert (NEAR / name).stat().st_size < (NEAR / base).stat().st_size / 3

    shell(f"{SCRIPT} --print {base} <key >old && {SCRIPT} --print near/{name} <key >new")
    shell(f"{{ age -d -i key near/{name} || cat near/{name}; }} | gzip -dcf >changes")
    same([b"erased-" in (STACK / one).read_bytes() for one in ("old", "changes", "new")],
         [True, False, False])
    for command in "check", "restore --dir log --cluster new", "directory load other":
        assert "deploy/backup --print FILE" in shell(f"! {CTL} {command} changes 2>&1")

    same(request("DELETE", f"{acme.root}?confirm={acme.root.split('/')[-1]}").status, 204)
    shell(f"{CTL} directory load {acme.root.split('/')[-1]} new")
    acme.shows(changed, title="baker")
    acme.send(404, "GET", f"/Users/{deleted}")


def test_a_merge_of_wrong_or_damaged_files_is_no_backup(acme: Directory) -> None:
    shell(f"{CTL} backup other")
    add_people(acme, 1)
    index = re.search(r"index=(\d+)", shell(f"{CTL} backup base --since 0 2>&1"))[1]
    add_people(acme, 1)
    shell(f"{CTL} backup later && {CTL} backup changes --since {index}")
    summary(f"{CTL} merge base changes")

    def refuses(files: str, reason: str) -> None:
        assert reason in shell(f"{CTL} merge {files} 2>&1 >merged", 3)
        shell(f"{CTL} check merged", 3)

    refuses("other changes", "not the base")
    refuses("later changes", "not the base")
    refuses("changes base", "not a file of changes")
    refuses("changes changes", "holds only the changes")
    for name, files in ("base", "spoilt changes"), ("changes", "base spoilt"):
        content = (STACK / name).read_bytes()
        for at in range(0, len(content), len(content) // 3):
            flipped = content[:at] + bytes([content[at] ^ 4]) + content[at + 1:]
            for spoilt in content[:at], flipped:
                (STACK / "spoilt").write_bytes(spoilt)
                refuses(files, "file=spoilt")
    assert "omit --directory" in shell(f"{CTL} backup - --since 0 --directory default 2>&1", 2)


def test_only_scheduled_backups_with_the_setting_hold_changes() -> None:
    os.environ["ROLLCALL_BACKUP_KEEP"] = "9"
    for _ in range(2):
        scheduled("env -u ROLLCALL_BACKUP_FULL_S")
    scheduled()
    scheduled()
    run("")
    shell(f"{CTL} backup unrelated")
    scheduled()
    same(kinds(), "FFFcFc")
    for value in "1h", "86401":
        assert "ROLLCALL_BACKUP_FULL_S" in run("", f"ROLLCALL_BACKUP_FULL_S={value}", 1)


def test_each_cause_of_a_full_backup(acme: Directory) -> None:
    def outgrow(base: Path) -> None:
        add_people(acme, base.stat().st_size // 100)
        assert ".since_" in scheduled()

    def restart_node(_: Path) -> None:
        kill("raft", "KILL")
        up()

    def use_other_base(_: Path) -> None:
        add_people(acme, 1)
        shell(f"{CTL} backup other --since 0")

    def change_recipients(_: Path) -> None:
        second = shell("age-keygen | age-keygen -y").strip()
        os.environ["ROLLCALL_BACKUP_RECIPIENTS"] += f" {second}"

    causes = [lambda base: shell(f"touch -d '-1 hour' {base}"),
              lambda base: shell(f"touch -d '+1 hour' {base}"),
              lambda _: shell("truncate -s 70 node-1/wal/backup-base"),
              Path.unlink, damage, restart_node, use_other_base, change_recipients, outgrow]
    base = scheduled()
    for number, cause in enumerate(causes):
        assert base_of(changes := scheduled()) == base != changes, number
        cause(NEAR / base)
        base = scheduled()
        assert ".backup" in base, number


def test_a_lost_base_is_replaced_before_the_interval_ends() -> None:
    base = scheduled()
    scheduled()
    (NEAR / base).unlink()
    assert "another is due" in run("--if-due")
    same(kinds(), "cF")


def test_a_base_is_copied_first() -> None:
    taken = [scheduled() for _ in range(3)]
    copied = shell(f"ROLLCALL_BACKUP_REMOTE= ROLLCALL_BACKUP_COPY=echo {SCRIPT} --copy").split()
    same([Path(path).name for path in copied], [taken[0], taken[2], taken[1]])


def test_either_place_supplies_a_file_that_the_other_has_lost(acme: Directory) -> None:
    base = scheduled()
    add_people(acme, 1)
    name = scheduled()
    run("--copy")
    expected = printed(name)
    (FAR / base).unlink()
    assert "has lost" in run("--copy") and (WAL / "uncopied").exists()
    run("--copy")
    assert kinds(FAR) == "Fc" and not (WAL / "uncopied").exists()

    same(printed(name, "RCLONE_CONFIG_VAULT_TYPE=broken"), expected)
    damage(NEAR / base)
    damage(FAR / name)
    same(printed(name), expected)
    (NEAR / base).unlink()
    same(printed(f"rollcall/{name}"), expected)

    def refusal(file: str = name, key: str = "key") -> str:
        said = shell(f"{SCRIPT} --print {file} <{key} 2>&1 >nothing", 1)
        same((STACK / "nothing").stat().st_size, 0)
        return said

    shell("age-keygen >other.key")
    assert "does not decrypt" in refusal(key="other.key")
    damage(FAR / base)
    assert f"{base}, the base of rollcall/{name}, is damaged" in refusal()
    (FAR / base).unlink()
    assert f"{base}, which is missing" in refusal()
    (NEAR / name).unlink()
    (FAR / base).touch()
    assert f"{name} is damaged" in refusal()
    assert "there is no file" in refusal(name.replace("-00000002-", "-00000009-"))
    assert "SECRET" not in refusal(KEY.split()[-1])


def test_verify_merges_what_came_back() -> None:
    said = run("--verify <key")
    assert said.count("fetching") == 2 and re.search(r"verified \S+since_", said), said
    same(kinds(FAR), "Fc")
    assert not list(NEAR.glob(".*.fetched*"))
    copier = "ROLLCALL_BACKUP_REMOTE= ROLLCALL_BACKUP_COPY=true"
    assert re.search(r"verified only the local file \S+since_", run("--verify <key", copier))


def test_backups_outlast_days_of_thinning() -> None:
    os.environ |= {"ROLLCALL_BACKUP_KEEP_DAYS": "3", "ROLLCALL_BACKUP_INTERVAL_S": "60",
                   "ROLLCALL_BACKUP_KEEP": "2", "ROLLCALL_BACKUP_FULL_S": "86400"}
    hour_s, day_s = 3600, 86400
    now = (int(time.time()) // day_s - 9) * day_s
    for hours in [0, 1, 25, 2, 23, 31, 25, 1, 1]:
        now += hours * hour_s
        (STACK / "clock").write_text(f"unset EPOCHSECONDS; EPOCHSECONDS={now}\n")
        os.utime(NEAR / scheduled("BASH_ENV=./clock"), (now, now))
        run("--copy", "BASH_ENV=./clock")
        kept = names()
        assert set(map(base_of, kept)) <= set(kept) and "c" not in kinds()[:-2], kept
        same(names(FAR), kept)
    same(kinds(), "FFFcc")
    for name in names():
        printed(name, "ROLLCALL_BACKUP_DIR=/nowhere")
    os.environ["ROLLCALL_BACKUP_KEEP_DAYS"] = "0"
    scheduled("BASH_ENV=./clock")
    same(kinds(), "Fcc")


# The run is killed before its Nth call of a program that changes a file.
KILLER = """for program in mv rm sync touch truncate timeout; do
    eval "$program() {
        echo >>steps && (( \\$(wc -l <steps) != $KILL_AT )) || kill -KILL \\$\\$ \\$BASHPID
        command $program \\"\\$@\\"
    }"
done"""


# A full backup replaces a base and its changes, so it has more to lose than one of changes.
@pytest.mark.parametrize("is_full", [True, False] if os.environ.get("EXHAUSTIVE") else [True])
def test_backups_outlast_a_kill_at_any_step(acme: Directory, is_full: bool) -> None:
    os.environ |= {"ROLLCALL_BACKUP_KEEP": "1", "ROLLCALL_BACKUP_RECIPIENTS": ""}
    (STACK / "killer").write_text(KILLER)
    scheduled()
    for step in itertools.count(1):
        shell("truncate -s 0 near/.*.lock")
        scheduled()
        run("--copy")
        add_people(acme, 1)
        shell("rm -f steps node-1/wal/backed-up" + is_full * " node-1/wal/backup-base")
        killed = f"KILL_AT={step} BASH_ENV=./killer {SCRIPT}"
        has_ended = shell(f"{killed} --if-due && {killed} --copy && echo yes; true")
        for folder in NEAR, FAR:
            printed(str(folder / names(folder)[-1]), "ROLLCALL_BACKUP_REMOTE=")
        if has_ended:
            break
    assert step > 12


def leader_among(*nodes: int) -> int | None:
    return next((node for node in nodes
                 if "role=leader" in shell(f"{CTL} status --socket node-{node}/raft.sock")), None)


def test_each_host_has_its_own_base(acme: Directory) -> None:
    hosts = [f"ROLLCALL_SOCKET=node-{n}/raft.sock ROLLCALL_DIR=node-{n}/wal" for n in (1, 2, 3)]
    bases = []
    for host in hosts:
        add_people(acme, 1)
        bases.append(scheduled(host))
    old = wait_until(lambda: leader_among(1, 2, 3))
    shell(f"kill -STOP $(cat node-{old}/raft.pid)")
    try:
        wait_until(lambda: leader_among(*{1, 2, 3} - {old}))
    finally:
        shell(f"kill -CONT $(cat node-{old}/raft.pid)")
    add_people(acme, 2)
    for host, base in zip(hosts, bases):
        assert base_of(name := exact_backup(host)) == base != name


FULL_DISK = """stat() { if [ "$2" = '%a * %S' ]; then echo 4096; else command stat "$@"; fi; }
"""
# Another run saves its file just after the Nth listing of the folder.
RACE = """env() {
    command env "$@"
    echo >>listings && (( $(wc -l <listings) < SAVED_AT )) || mv rollcall-* near 2>/dev/null || :
}"""


def test_making_room_spares_a_base_whose_first_changes_arrive_meanwhile() -> None:
    base, changes = scheduled(), scheduled()
    (STACK / "race").write_text(FULL_DISK + RACE)
    (WAL / "backup-serial").write_text(base + "\n")
    for listing in 1, 2, 3:
        shell(f"rm -f listings; mv near/{changes} .")
        run("--if-due", f"SAVED_AT={listing} BASH_ENV=./race")
        # A correct run lists the folder only once, so it never reaches a later injection.
        assert listing > 1 or not (STACK / changes).exists(), "the race was not injected"
        shell(f"[ ! -e {changes} ] || mv {changes} near")
        same(names(), [base, changes])


def test_print_leaves_the_space_that_writes_need() -> None:
    base, changes = scheduled(), scheduled()
    run("--copy")
    (NEAR / base).unlink()
    (STACK / "full").write_text(FULL_DISK)
    said = shell(f"TMPDIR={STACK} BASH_ENV=./full {SCRIPT} --print {changes} <key 2>&1 >nothing", 1)
    assert "set TMPDIR" in said, said
    same((STACK / "nothing").stat().st_size, 0)
    printed(changes, f"TMPDIR={STACK}")


def test_print_says_where_it_looked_for_a_base() -> None:
    base, changes = scheduled(), scheduled()
    shell(f"mkdir -p far fetched && cp near/{changes} fetched")
    said = shell(f"{SCRIPT} --print fetched/{changes} <key 2>&1 >nothing", 1)
    assert f"{base}, which is missing from fetched and from vault:" in said, said
