"""Which backups a host takes, keeps and copies if its operator has set little or nothing."""
import os
import re
import shlex
import time
from pathlib import Path

import pytest

from harness import STACK, kill, shell, up
from scim import FRONT, same
from waiting import wait_until
from web import CLOSE, send

ROOT = Path(os.environ["ROOT"])
CTL = os.environ["ROLLCALL_BIN"] + "/rollcallctl"
DEFAULT, OWN, FAR = STACK / "node-1/backups", STACK / "own", STACK / "far"
REMOTE = f"ROLLCALL_BACKUP_REMOTE=:local:{FAR}"
DAY_S = 86400

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=0)]


@pytest.fixture(autouse=True)
def quick_doctor(own_cluster: Path) -> None:
    os.environ |= {"ROLLCALL_DOCTOR_IGNORE": "disk", "ROLLCALL_DOCTOR_INTERVAL_MS": "100",
                   "RCLONE_CONFIG": "/dev/null"}


def of_unit(name: str) -> str:
    """Returns the variables of a unit, with the test's node in place of /var/lib/rollcall."""
    unit = (ROOT / f"deploy/units/rollcall-{name}.service").read_text()
    lines = re.findall(r"^Environment=(.*)", unit, re.M)
    return " ".join(lines).replace("/var/lib/rollcall", str(DEFAULT.parent))


def start_node(settings: str = "") -> None:
    if (STACK / "node-1/raft.pid").exists():
        kill("raft")
    up(f"{of_unit('node')} {settings}")


def script(option: str, settings: str = "", code: int = 0) -> str:
    unit = of_unit("backup-copy" if option == "--catch-up" else "backup")
    return shell(f"ROLLCALL_DIR=$N/wal ROLLCALL_SOCKET=$N/raft.sock {unit} {settings} "
                 f"{shlex.quote(str(ROOT))}/deploy/backup {option} 2>&1", code)


def names(folder: Path) -> list[str]:
    return sorted(path.name for path in folder.rglob("rollcall-*"))


def problems() -> dict[str, str]:
    listed = send(FRONT + 1, "GET", "/cluster", headers=CLOSE).json["problems"]
    return {problem["kind"]: problem["cause"] for problem in listed}


def metric(name: str) -> int:
    page = send(FRONT + 1, "GET", "/metrics", headers=CLOSE).body.decode()
    return int(re.findall(rf"^rollcall_{name} (\d+)", page, re.M)[0])


def backdate(name: str, days: int) -> str:
    made = time.time() - days * DAY_S
    older = re.sub(r"\d{8}T\d{6}", time.strftime("%Y%m%dT%H%M%S", time.gmtime(made)), name)
    os.utime((DEFAULT / name).rename(DEFAULT / older), (made, made))
    return older


def recipients() -> str:
    return "ROLLCALL_BACKUP_RECIPIENTS=" + shell("age-keygen | age-keygen -y").strip()


def test_the_units_take_backups_unless_the_folder_is_empty() -> None:
    start_node()
    same(script("--if-due", "ROLLCALL_BACKUP_DIR="), "")
    assert "saved" in script("--if-due")
    same([len(names(DEFAULT)), DEFAULT.stat().st_mode & 0o777], [1, 0o700])
    same(metric("backup_interval_seconds"), DAY_S)
    wait_until(lambda: "only on the disk" in problems().get("backups_off", ""))
    same(metric("backups_off"), 1)

    copy = "ROLLCALL_BACKUP_COPY=true"  # The node may not know this, as with backup-copy.env.
    script("--catch-up", copy)
    wait_until(lambda: not problems())
    same(metric("backups_off"), 0)
    script("--catch-up")
    wait_until(lambda: "backups_off" in problems())

    for settings in copy, f"ROLLCALL_BACKUP_DIR={DEFAULT}":
        start_node(settings)
        doctor = f"{CTL} doctor --json --socket $N/raft.sock --config /dev/null; true"
        assert re.search(r'"kind":"backups_off","state":"ok"', shell(doctor)), shell(doctor)
    start_node("ROLLCALL_BACKUP_DIR=")
    same(metric("backup_interval_seconds"), 0)
    wait_until(lambda: "takes no" in problems().get("backups_off", ""))


def test_a_short_interval_pushes_no_day_out() -> None:
    start_node()
    settings = f"ROLLCALL_BACKUP_DIR={DEFAULT} ROLLCALL_BACKUP_INTERVAL_S=300"
    for _ in range(2):
        script("", settings)
    expired, kept = (backdate(name, days) for name, days in zip(names(DEFAULT), (8, 6)))
    for serial in range(3, 10):
        (DEFAULT / re.sub(r"-\d{8}-", f"-{serial:08}-", kept)).touch()
    script("", settings)
    assert kept in names(DEFAULT) and expired not in names(DEFAULT)
    script("", f"{settings} ROLLCALL_BACKUP_KEEP=2")
    same(len(names(DEFAULT)), 2)


def test_the_default_folder_expires_after_another_is_set() -> None:
    start_node()
    for _ in range(2):
        script("")
    _, kept = (backdate(name, days) for name, days in zip(names(DEFAULT), (8, 6)))
    script("--if-due", f"ROLLCALL_BACKUP_DIR={OWN}")
    same([names(DEFAULT), len(names(OWN))], [[kept], 1])


def test_plaintext_stays_on_the_host() -> None:
    plain = f"ROLLCALL_BACKUP_DIR={OWN} ROLLCALL_BACKUP_FULL_S=3600 {REMOTE}"
    start_node(f"{plain} ROLLCALL_DOCTOR_INTERVAL_MS=3600000")
    assert "ROLLCALL_BACKUP_RECIPIENTS" in problems().get("backup_uncopied", "")
    for _ in range(2):
        shell("rm -f $N/wal/backed-up")
        script("--if-due", plain)
    for option in "--catch-up", "--and-copy", "--verify":
        assert "ROLLCALL_BACKUP_REMOTE_ENCRYPTS=yes" in script(option, plain, code=1)
    assert "_ENCRYPTS" in script("--catch-up", f"{plain} ROLLCALL_BACKUP_REMOTE_ENCRYPTS=1", code=1)
    assert not FAR.exists() and any(".since_" in name for name in names(OWN))

    encrypted = f"{plain} {recipients()}"
    for _ in range(2):
        script("--if-due", encrypted)
        shell("rm $N/wal/backed-up")
    script("--catch-up", encrypted)
    same([name.endswith(".age") for name in names(FAR)], [True, True])
    assert not (STACK / "node-1/wal/copy-findings").exists()


def test_a_host_that_has_copied_plaintext_reports_the_end_of_its_copies() -> None:
    plain = f"ROLLCALL_BACKUP_DIR={OWN} {REMOTE}"
    start_node(f"ROLLCALL_BACKUP_DIR={OWN}")
    script("--and-copy", f"{plain} ROLLCALL_BACKUP_REMOTE_ENCRYPTS=yes")
    same(names(FAR), names(OWN))
    script("--catch-up", plain, code=1)
    wait_until(lambda: "not encrypted" in problems().get("backup_uncopied", ""))
    script("--and-copy", f"{plain} {recipients()}")
    wait_until(lambda: not problems())


def test_only_the_strict_check_fails() -> None:
    def setup(option: str, *lines: str, code: int = 0) -> str:
        (STACK / "rollcall.conf").write_text("\n".join([REMOTE, *lines, ""]))
        return shell(f"{CTL} setup {option} --config $D/rollcall.conf 2>&1", code)

    for option, code in ("--check", 3), ("--check-start", 0), ("--http 127.0.0.1:8080", 0):
        said = setup(option, code=code)
        assert "set ROLLCALL_BACKUP_RECIPIENTS" in said and "NO BACKUPS" not in said, said
    for remedy in recipients(), "ROLLCALL_BACKUP_REMOTE_ENCRYPTS=yes", "ROLLCALL_BACKUP_DIR=":
        assert "NO COPIES" not in setup("--check", remedy)
