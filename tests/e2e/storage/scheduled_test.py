"""deploy/backup at real nodes."""
import os
import re
import secrets
import select
import signal
import socket
import subprocess
import time
from datetime import datetime
from pathlib import Path

import pytest

from harness import down, shell, up
from scim import FRONT, request, same
from waiting import wait_until

STACK, SCRIPT = Path(os.environ["D"]), os.environ["ROOT"] + "/deploy/backup"
CTL = os.environ["ROLLCALL_BIN"] + "/rollcallctl"
STAMP = STACK / "node-1/wal/backed-up"
FOLDER = STACK / "the [1] backups"  # The script must quote this name, also in its patterns.


@pytest.fixture(autouse=True)
def in_own_cluster(own_cluster: Path) -> None:
    os.chdir(own_cluster)


def start(command, node=1, **settings):
    settings = {f"BACKUP_{key.upper()}": value
                for key, value in ({"dir": FOLDER} | settings).items()}
    settings |= {"SOCKET": f"node-{node}/raft.sock", "DIR": f"node-{node}/wal"}
    env = os.environ | {f"ROLLCALL_{key}": str(value) for key, value in settings.items()}
    return subprocess.Popen(["bash", "-c", command], env=env, text=True, start_new_session=True,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def run(command=SCRIPT, code=0, says="", **settings):
    process = start(command, **settings)
    said = process.communicate()[0]
    assert process.returncode == code and says in said, f"{command}: {process.returncode}\n{said}"
    return said.strip()


def files():
    return {path.name: path.read_bytes() for path in FOLDER.iterdir() if path.suffix != ".lock"}


def serials():
    return sorted(int(path.name.split("-")[3]) for path in FOLDER.glob("rollcall-*"))


def key(name="first"):
    return run(f"age-keygen -o {name}.key 2>/dev/null; age-keygen -y {name}.key")


def metric(name):
    page = run(f"curl -sf 127.0.0.1:{FRONT + 1}/metrics")
    return int(re.search(rf"^rollcall_backup_{name}_seconds (\d+)", page, re.M)[1])


def spoiled(tail):
    """Returns a command that runs the script with `tail` after each `rollcallctl backup -`."""
    wrapper = STACK / "rollcallctl"
    wrapper.write_text(f'#!/bin/sh\n[ $1 = backup ] || exec {CTL} "$@"\n{CTL} "$@" {tail}\n')
    wrapper.chmod(0o700)
    return f"ROLLCALL_BIN={STACK} exec {SCRIPT}"


@pytest.mark.slow
def test_settings():
    same([run(f"{SCRIPT} --if-due", dir=""), metric("interval")], ["", 0])
    private = "AGE-SECRET-KEY-1" + "Q" * 58
    for name, value in [("dir", ""), ("dir", "relative"), ("keep", 0), ("keep", "2x"),
                        ("dir", f'"{FOLDER}"'), ("keep", "2\r"), ("recipients", f"{key()}\r\n"),
                        ("interval_s", "1d"), ("recipients", f"{key()} {private}"),
                        ("recipients", f"{key()},{key()}"), ("recipients", key()[:-1]),
                        ("keep", " 2")]:
        assert private not in run(code=1, says=f"ROLLCALL_BACKUP_{name.upper()}", **{name: value})
    good = key()
    for at in (4, 30, 61):
        typo = good[:at] + "qp"[good[at] == "q"] + good[at + 1:]
        run(code=1, says="word 2 is not a public key", recipients=f"{good} {typo}")
    said = run(code=1, says="install -d", dir=FOLDER / "unmounted")
    assert not FOLDER.exists() and not STAMP.exists()
    run(said.split("this creates it: ")[1])
    assert (FOLDER / "unmounted").is_dir()


@pytest.mark.slow
def test_mistyped_key():
    typo = "age1" + "q" * 58
    Path("typo.conf").write_text(f"ROLLCALL_BACKUP_RECIPIENTS={typo}\n")
    Path("worse.conf").write_text(f"ROLLCALL_BACKUP_RECIPIENTS={typo}\nROLLCALL_WORKERS=0\n")
    run(f"{CTL} setup --check --config typo.conf", 3, "checksum")
    run(f"! {CTL} setup --http 127.0.0.1:8080 --config typo.conf", says="checksum")
    gates = run("cd $ROOT/deploy && grep -rho 'setup --check[a-z-]*' units debian/*.postinst")
    for gate in set(gates.splitlines()):
        run(f"{CTL} {gate} --config typo.conf", says="NO BACKUPS")
        run(f"{CTL} {gate} --config worse.conf", 3, "ROLLCALL_WORKERS")
    for schedule in "--if-due", "--loop":
        run()
        assert metric("last_success_timestamp") > 0
        run(f"{SCRIPT} {schedule}", 1, "checksum", recipients=typo)
        same(metric("last_success_timestamp"), 0)


@pytest.mark.slow
def test_pruning():
    run(keep="08\n", dir=f"{FOLDER}\n")
    first, = FOLDER.glob("*.backup")
    same(first.stat().st_mode & 0o777, 0o600)
    foreign = [FOLDER / name for name in ("notes", f"{first.name}.keep", f"old-{first.name}")]
    for path in foreign:
        path.touch()
    link = FOLDER / first.name.replace("-00000001-", "-00000000-")
    link.symlink_to("notes")
    for _ in range(9):
        run(keep=2)
    for path in [link, *foreign]:
        path.unlink()
    same(serials(), [9, 10])


@pytest.mark.slow
def test_clock():
    for year in ("2999", "1999", "2030"):
        run(keep=2)
        newest = max(FOLDER.glob("*.backup"))
        renamed = newest.rename(FOLDER / re.sub(r"\d{4}(?=\d{4}T)", year, newest.name))
        STAMP.with_name("backup-serial").write_text(renamed.name)
    same(serials(), [2, 3])
    for age_s, kept in [(80000, [2, 3]), (86400, [3, 4]), (10**9, [4, 5]), (-10**8, [5, 6])]:
        os.utime(STAMP, (time.time() - age_s,) * 2)
        run(f"{SCRIPT} --if-due && {SCRIPT} --if-due", keep=2)
        same(serials(), kept)
    run(f"{SCRIPT} --if-due", recipients=key(), says=".backup.age")


@pytest.mark.slow
def test_failures():
    run(f"{SCRIPT} && {SCRIPT}")
    before = files(), STAMP.stat().st_mtime_ns
    for recipients in ("", key()):
        run(spoiled("| head -c -1"), 1, "incomplete", keep=1, recipients=recipients)
        run(spoiled("; exit 1"), 1, "unchanged", keep=1, recipients=recipients)
    run(code=1, says="checksum", keep=1, recipients="age1" + "q" * 58)
    run(code=1, says="does not answer", keep=1, node=9)
    assert (files(), STAMP.stat().st_mtime_ns) == before

    stalled = start(spoiled("; touch written; sleep 100"), keep=1, recipients=key())
    try:
        wait_until(lambda: Path("written").exists() and all(files().values()))
        run(code=1, says="another backup", keep=1)
    finally:
        os.killpg(stalled.pid, signal.SIGKILL)
        stalled.communicate()
    left, = (data for name, data in files().items() if name not in before[0])
    assert left.startswith(b"age-encryption.org/")
    run('flock "$ROLLCALL_BACKUP_DIR"/.*.lock true')

    run(keep=1)
    same([serials(), len(files())], [[3], 1])


def make_older(path, seconds):
    os.utime(path, (time.time() - seconds,) * 2)


@pytest.mark.slow
def test_pauses():
    run(dir=STACK / "before")
    due = f"{SCRIPT} --if-due"
    for _ in range(2):
        run(spoiled("--socket absent.sock") + " --if-due", 1, "nothing was written")
    assert not STAMP.exists(), "the success in another folder still counts"
    lock, = FOLDER.glob(".*.lock")
    for tail, code, pause in [("; kill -9 0", -9, 300), ("; exit 1", 1, 600)]:
        run(spoiled(tail) + " --if-due", code)
        run(f"flock '{lock}' true")
        make_older(lock, pause - 100)
        run(due, says="failed or was killed")
        same(files(), {})
        make_older(lock, pause)
    lock.touch()
    run(run(due).split("this ends the pause: ")[1])
    for _ in range(2):
        run(due, says="saved")
        make_older(STAMP, 86400)


def import_kilobytes(count):
    """The names are random, so that gzip saves only a quarter."""
    names = (secrets.token_urlsafe(750) for _ in range(count))
    Path("many").write_text("".join(f'{{"name":"{name}","email":""}}\n' for name in names))
    run(f"{CTL} import many")


@pytest.mark.slow
def test_memory():
    import_kilobytes(12000)
    is_sanitized = b"__asan_init" in Path(CTL).read_bytes()  # It maps terabytes.
    static_kib = int(run(f"size {CTL}").splitlines()[1].split()[2]) // 1024
    limit = "" if is_sanitized else f"ulimit -d {static_kib + 10000};"
    run(f"{limit} {SCRIPT} && {CTL} check '{FOLDER}'/*.backup", says="users=12000 ")
    assert len(*files().values()) > 10000 * 1024


@pytest.mark.slow
def test_loop():
    process = start(f"exec {SCRIPT} --loop", interval_s=1)
    try:
        wait_until(lambda: len(serials()) >= 2)
    finally:
        process.terminate()
        process.communicate()
    same(process.returncode, 0)


@pytest.mark.slow
def test_sleeps() -> None:
    """The loop's pauses double at once here, because its `sleep` only notes them."""
    run()
    make_older(STAMP, 60)
    Path("slept").touch()
    Path("instant").write_text("sleep() { echo $1 >>slept; }")
    process = start(f"BASH_ENV=./instant exec {SCRIPT} --loop", interval_s=300)
    try:
        wait_until(lambda: len(Path("slept").read_text().split()) >= 8)
    finally:
        process.terminate()
        process.communicate()
    assert 128 < int(Path("slept").read_text().split()[7]) <= 240


@pytest.mark.slow
def test_early_signal() -> None:
    """The signal comes before the copy has started anything in the background."""
    run()
    Path("signal").write_text("cksum() { kill $$; }")
    same(run(f"BASH_ENV=./signal {SCRIPT} --copy", copy="true"), "")


@pytest.mark.slow
def test_thinning():
    run(code=1, says="ROLLCALL_BACKUP_KEEP_DAYS", keep_days="1w")
    run()
    first, = FOLDER.glob("*.backup")
    first.unlink()
    now, hour, day = int(time.time()), 3600, 86400
    midnight, full_hour = now - now % day, now - now % hour
    times = [now - 8 * day, now - 7 * day + 200, midnight - 3 * day, midnight - 3 * day + hour,
             midnight - 2 * day, now + 30 * day, full_hour - 4 * hour, full_hour - 4 * hour + 300,
             full_hour - 3 * hour, full_hour - 2 * hour, full_hour - 2 * hour + 300]
    for serial, made in enumerate(times, 1):
        middle = time.strftime(f"{serial:08}-%Y%m%dT%H%M%S", time.gmtime(made))
        (FOLDER / re.sub(r"\d{8}-\d{8}T\d{6}", middle, first.name)).touch()
    for kept in [11, 12], [12, 13]:
        run(f"TZ=XXX-9 {SCRIPT}", keep=2, keep_days=7, interval_s=300, copy="false")
        same(serials(), [3, 5, 7, 9, 10, *kept])
    run(keep=2)
    same(serials(), [13, 14])
    assert metric("uncopied_timestamp") > 0
    run(f"{SCRIPT} --copy")
    same(metric("uncopied_timestamp"), 0)


@pytest.mark.slow
def test_copies():
    def copied(command=f"{SCRIPT} --copy", copy="cp -t far", **settings):
        said = run(command, copy=copy, **settings)
        return [int(serial) for serial in re.findall(r"copied .*-(\d{8})-", said)]

    run(copy="cp -t far")
    os.utime(STAMP.with_name("uncopied"), (1000, 1000))
    same(copied(f"{SCRIPT}; {SCRIPT} --copy", code=1, says="tries again"), [])
    same(metric("uncopied_timestamp"), 1000)
    before = files()
    same(copied(f"mkdir far; ROLLCALL_SOCKET=absent.sock {SCRIPT} --copy"), [2, 1])
    assert {path.name: path.read_bytes() for path in Path("far").iterdir()} == before
    same([copied(), metric("uncopied_timestamp")], [[], 0])
    same(copied(copy="./absent", code=1), [])
    assert metric("uncopied_timestamp") > 1000
    same(copied(f"{SCRIPT}; {SCRIPT} --copy", "cp -pt far", recipients=key()), [3])
    run(keep=1)
    same(len(files()), 1)


@pytest.mark.slow
def test_no_tmp():
    run(f"{SCRIPT} && TMPDIR={STACK}/absent {SCRIPT} --copy", copy="true", says="copied")


@pytest.mark.slow
def test_hanging_copy():
    Path("hang").write_text("echo $$ >>hanging; exec sleep 100")
    process = start(f"exec {SCRIPT} --loop", interval_s=1, copy="sh hang")
    try:
        wait_until(lambda: Path("hanging").exists() and len(serials()) >= 3)
    finally:
        process.terminate()
        process.communicate(timeout=60)
    pid, = Path("hanging").read_text().split()
    assert not Path("/proc", pid).exists()
    run(f"{SCRIPT} --copy", 1, "code 124", copy="sh hang", copy_s=1)
    Path("hang").write_text("true")
    same(run(f"{SCRIPT} --copy", copy="sh hang").count("copied"), len(serials()))


@pytest.mark.slow
@pytest.mark.needs("mounts")
def test_full_disk():
    FOLDER.mkdir()
    run(f"mount -t tmpfs -o size=64k backups '{FOLDER}' && {SCRIPT} && {SCRIPT}")
    run(f"head -c 1M /dev/zero >'{FOLDER}/filler'", 1)
    before = files(), STAMP.stat().st_mtime_ns
    for recipients in ("", key()):
        run(code=1, says="space left", keep=1, recipients=recipients)
    assert (files(), STAMP.stat().st_mtime_ns) == before
    (FOLDER / "filler").unlink()
    run(keep=1)
    same(serials(), [3])


def small_log():
    """Returns a folder that stands for the log, on a disk of 64 KiB."""
    log = STACK / "small"
    run(f"mkdir {log} && mount -t tmpfs -o size=64k log {log} && touch {log}/hardstate")
    return log


@pytest.mark.slow
@pytest.mark.needs("mounts")
def test_full_log():
    log = small_log()
    due = f"ROLLCALL_DIR={log} {SCRIPT} --if-due"
    run(f"head -c 1M /dev/zero >{log}/filler", 1)
    for kept in [1], [1, 2], [2, 3]:
        for spare in FOLDER.glob(".*.stamp"):
            make_older(spare, 86400)
        run(f"{due}; {due}", 1, "does not report", keep=2)
        same(serials(), kept)
    taken = spare.stat().st_mtime
    run(f"rm {log}/filler && {due}")
    same([serials(), len(files()), (log / "backed-up").stat().st_mtime], [[2, 3], 2, taken])


@pytest.mark.slow
@pytest.mark.needs("mounts")
def test_shared_disk():
    log = small_log()
    run(f"ROLLCALL_DIR={log} {SCRIPT}", dir=log / "backups")
    import_kilobytes(40)
    for recipients in ("", key()):
        run(f"ROLLCALL_DIR={log} {SCRIPT}", 1, "kept for the log", dir=log / "backups",
            recipients=recipients)
    run(f"{CTL} backup {log}/fits")


def next_second():
    second = int(time.time())
    wait_until(lambda: time.time() >= second + 1)


def lost_since(name):
    warning, = request("GET", f"/directories/{name}").json["warnings"]
    return int(datetime.fromisoformat(warning["backup"].replace("Z", "+00:00")).timestamp())


def last_write():
    """After a time in which no node ran, the log's clock lags behind the wall clock."""
    same(request("POST", "/users", {"name": "before the stop"}).status, 201)
    down()
    time.sleep(3)
    up()
    before = int(time.time())
    same(request("POST", "/directories", {"name": "reviewed", "live": False}).status, 201)
    Path("written").write_text(f"{before} {int(time.time())}")
    next_second()


def expect_last_write(name):
    before, after = map(int, Path("written").read_text().split())
    assert before <= lost_since(name) <= after, (before, lost_since(name), after)


def restore_file(cluster):
    said = run(f"rm -r $N && {CTL} restore file --dir $N/wal --cluster {cluster}")
    same(re.findall(r"restore_rehearsal directory=(\S+)", said), ["reviewed"])
    up()
    return said


def recovered():
    down()
    recover = f"{CTL} recover file --dir $N/wal"
    for said in run(recover, 1), run(recover + " --accept-loss"), restore_file("recovered"):
        assert time.strftime("last_write at=%FT%TZ", time.gmtime(lost_since("reviewed"))) in said
    expect_last_write("reviewed")
    same(request("DELETE", "/directories/reviewed/warnings/restored").status, 204)
    same(request("POST", "/directories", {"name": "later"}).status, 201)
    next_second()
    run(f"{CTL} backup file")
    next_second()


def restored_again():
    down()
    restore_file("again")
    made = int(re.search(r"made_ms=(\d+)", run(f"{CTL} check file"))[1]) // 1000
    same([lost_since("reviewed"), lost_since("later")], [made, made])
    expect_last_write("default")


def all_dismissed():
    def warned():
        return [one["name"] for one in request("GET", "/directories?warnings=true").json]

    def at_terminal(answer):
        return f"echo {answer} | script -qec '{dismiss}' /dev/null"

    dismiss = f"{CTL} dismiss-restored --socket $N/raft.sock"
    same(request("PATCH", "/directories/later", {"frozen": True}).status, 200)
    same(request("POST", "/directories", {"name": "new"}).status, 201)
    run(dismiss + " --dry-run",
        says=time.strftime("directory=default backup=%FT%TZ", time.gmtime(lost_since("default"))))
    run(at_terminal("no"), 1, "not yes")
    same(warned(), ["default", "later", "reviewed"])
    run(at_terminal("yes"), says="warned=3 dismissed=3")
    same(warned(), [])
    run(dismiss, says="warned=0 dismissed=0")


def three_users():
    for number in 1, 2, 3:
        same(request("POST", "/users", {"name": f"user-{number}"}).status, 201)
    Path("users").write_bytes(request("GET", "/users").body)


def test_recover_reads_a_snapshot_for_as_long_as_redis_answers():
    """A proxy makes the first HSCAN take as long as reading a large snapshot does."""
    three_users()
    run("kill -USR1 $(cat node-1/raft.pid)")
    saved = "redis-cli -s node-1/redis.sock HGET rollcall:rollcall:1:meta users"
    wait_until(lambda: run(saved) == "3")
    run("cp -a node-1/wal stopped")
    listener, redis = socket.socket(socket.AF_UNIX), socket.socket(socket.AF_UNIX)
    listener.bind("slow.sock")
    listener.listen()
    redis.connect("node-1/redis.sock")
    process = start(f"{CTL} recover file --dir stopped --redis ./slow.sock --without-log"
                    f" --accept-loss && {CTL} check file")
    client, delay_s = listener.accept()[0], 11
    while data := (source := select.select([client, redis], [], [])[0][0]).recv(65536):
        if b"HSCAN" in data:
            time.sleep(delay_s)
            delay_s = 0
        (redis if source is client else client).sendall(data)
    said = process.communicate()[0]
    assert process.returncode == 0 and "users=3" in said and delay_s == 0, said


def encrypted():
    same([metric("interval"), metric("last_success_timestamp")], [86400, 0])
    run(recipients=f"{key()} {key('second')}")
    name, = files()
    run(f"age -d -i first.key '{FOLDER}/{name}' | {CTL} check -", says="users=3")
    run(f"{CTL} check '{FOLDER}/{name}'", 3, "age -d -i KEY")
    run(f"! {CTL} restore '{FOLDER}/{name}' --dir new --cluster new", says="age -d -i KEY")
    run(f"{CTL} backup - | age -a -r {key()} | {CTL} check -", 3, "age -d -i KEY")


def remembered():
    down()
    up()
    same(metric("last_success_timestamp"), int(STAMP.stat().st_mtime))


def another_cluster():
    old, = FOLDER.glob("*.age")
    down()
    shell(f"rm -r $N && age -d -i second.key '{old}' | {CTL} restore - --dir $N/wal --cluster new")
    up()
    wait_until(lambda: request("GET", "/users", port=FRONT + 1).body == Path("users").read_bytes())
    run(f"{SCRIPT} --if-due && {SCRIPT}", dir=old.parent, keep=1, says="-00000002-")
    assert old.exists()


def shared():
    for process in [start(f"{SCRIPT} && {SCRIPT}", node, keep=1) for node in (1, 2, 3)]:
        said = process.communicate()[0]
        assert process.returncode == 0, said
    same(serials(), [2, 2, 2])


def logged():
    def lines(event, node=1):
        return re.findall(f"event={event} (.*)", Path(f"node-{node}/log/raft.log").read_text())

    same(len(lines("backup_served")), 2)
    same(request("POST", "/directories", {"name": "acme"}).status, 201)
    run(f"{CTL} backup one --directory acme")
    same([line.split()[1:] for line in lines("backup_served")[2:]], [["directory=acme"]])
    same(request("GET", "/users", port=FRONT + 1).status, 200)
    run(f"{CTL} directory list && {CTL} export a && {CTL} export b --scim --directory acme")
    same([line.split()[0] for line in lines("export_served")],
         ["directory=default", "directory=acme"])
    for verb, shown in [("demote", " 3:learner"), ("remove", "retired=3")]:
        wait_until(lambda: start(f"{CTL} member {verb} 3").wait() == 0)
        wait_until(lambda: all(shown in lines("members_changed", node)[-1] for node in (1, 2)))
    same(len(set(lines("members_changed"))), len(lines("members_changed")))
    same([line for line in lines("members_changed") if line.startswith("index=0 ")], [])


@pytest.mark.slow
@pytest.mark.cluster(ROLLCALL_BACKUP_DIR="/only/for/metrics")
def test_backups_are_restored_from_an_encrypted_file() -> None:
    three_users()
    encrypted()
    remembered()
    another_cluster()


@pytest.mark.slow
def test_restores_warn_with_the_time_since_which_writes_are_lost() -> None:
    last_write()
    recovered()
    restored_again()
    all_dismissed()


@pytest.mark.slow
@pytest.mark.cluster(nodes=3)
def test_backups_of_three_nodes_share_a_folder_and_operators_leave_lines() -> None:
    shared()
    logged()
