"""deploy/backup with rclone and a folder as remote."""
import os
import shlex
import subprocess
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from harness import STACK, shell
from scim import same
from waiting import wait_until

pytestmark = pytest.mark.slow

NEAR, FAR, WAL = STACK / "near", STACK / "far/rollcall", STACK / "node-1/wal"
SCRIPT = os.environ["ROOT"] + "/deploy/backup"
FOREIGN = "rollcall-000000000000-1-00000001-20200101T000000Z.backup"
PLUGIN_PUBLIC = "age1clear1qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqshfwlf"
PLUGIN_SECRET = "AGE-PLUGIN-CLEAR-1QQQQQQQQU27CPK"
# This plugin of age stores a file's key as it is.
PLUGIN = r"""#!/bin/bash
while read -r _ command _ && read -r body && [ "$command" != done ]; do
    case $command in
    wrap-file-key) answer="recipient-stanza 0 clear\n$body" ;;
    recipient-stanza) answer="file-key 0\n$body" ;;
    esac
done
echo -e "-> $answer" && read -r && read -r && echo -e '-> done\n'
"""


@pytest.fixture(autouse=True)
def no_backups_yet(cluster: Path) -> None:
    os.environ |= {
        "ROLLCALL_SOCKET": f"{STACK}/node-1/raft.sock", "ROLLCALL_DIR": str(WAL),
        "ROLLCALL_BACKUP_DIR": str(NEAR), "ROLLCALL_BACKUP_KEEP": "2",
        "ROLLCALL_BACKUP_REMOTE": f"vault:{FAR.parent}", "ROLLCALL_BACKUP_REMOTE_ENCRYPTS": "yes",
        "RCLONE_CONFIG": "/dev/null", "RCLONE_CONFIG_VAULT_TYPE": "local",
    }
    shell("rm -rf bin near far node-1/wal/{backup-*,copied-to,copy-findings,restored,uncopied}")


def back_up(variables: str = "", option: str = "--and-copy", code: int = 0) -> str:
    return shell(f"{variables} {shlex.quote(SCRIPT)} {option} 2>&1", code)


def serials(folder: Path = FAR) -> list[int]:
    return sorted(int(path.name.split("-")[3]) for path in folder.glob("rollcall-*"))


def findings() -> dict[str, str]:
    lines = shell("cat node-1/wal/copy-findings 2>/dev/null || true").splitlines()
    return dict(line.split(" ", 1) for line in lines)


def plant(serial: int, days_ago: int) -> Path:
    series = next(NEAR.glob("rollcall-*")).name.rsplit("-", 2)[0]
    date = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(time.time() - days_ago * 86400))
    path = FAR / f"{series}-{serial:08}-{date}.backup"
    path.touch()
    return path


def test_own_series() -> None:
    back_up()
    old = plant(90, 9).name
    others = [FAR / name for name in (FOREIGN, f"{old}.keep", old.replace("-1-", "-11-"),
                                      f"saved/{old}", f"../other/{old}")]
    for path in others:
        path.parent.mkdir(exist_ok=True)
        path.touch()
    back_up()
    back_up()
    for path in others:
        path.unlink()
    same(serials(), [2, 3])
    shell("diff -x '.*' -x saved near far/rollcall")


def test_by_days() -> None:
    back_up()
    for days in 3, 4, 9:
        plant(90 + days, days)
    back_up("ROLLCALL_BACKUP_KEEP_DAYS=7")
    same(serials(), [1, 2, 93, 94])


def test_lost_folder() -> None:
    back_up()
    plant(90, 2)  # from before the node lost its whole disk
    plant(91, 1)
    shell("rm -r near")
    for option in "--if-due", "--if-due", "--copy":
        back_up(option=option)
    same(serials(), [1, 2])


def test_wrong_clock() -> None:
    year_s = 365 * 86400
    for offset_s in 0, year_s, 0, -year_s, -1800, 0, 0:
        now = int(time.time()) + offset_s
        (STACK / "clock").write_text(f"unset EPOCHSECONDS; EPOCHSECONDS={now}\n")
        assert time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(now)) in back_up("BASH_ENV=./clock")
        assert set(serials(NEAR)) <= set(serials()), offset_s
    same(serials(), [6, 7])


def test_settings() -> None:
    assert "colon" in back_up("ROLLCALL_BACKUP_REMOTE=far", code=1)
    assert "only one" in back_up("ROLLCALL_BACKUP_COPY=true", code=1)
    assert "rclone ended" in back_up("ROLLCALL_BACKUP_REMOTE=typo:far", code=1)
    assert (WAL / "uncopied").exists() and not FAR.exists()
    back_up("ROLLCALL_SOCKET=stopped", "--copy")
    assert serials() == [2, 3] and not (WAL / "uncopied").exists()
    back_up("ROLLCALL_BACKUP_REMOTE=vault:", "--copy")
    same(serials(STACK / "rollcall"), [2, 3])


def test_interrupted() -> None:
    back_up()
    variables = {"ROLLCALL_BACKUP_KEEP": "1", "RCLONE_BWLIMIT": "1B"}
    slow = subprocess.Popen([SCRIPT, "--and-copy"], env=os.environ | variables)
    wait_until(lambda: len(os.listdir(FAR)) == 2)
    slow.terminate()
    same(slow.wait(), 1)
    assert serials() == [1] and (WAL / "uncopied").exists()
    back_up("ROLLCALL_BACKUP_KEEP=1", "--copy")
    assert serials() == [2] and len(os.listdir(FAR)) == 1


def test_failed_deletion() -> None:
    back_up()
    assert "were not removed" in back_up("ROLLCALL_BACKUP_KEEP=1 RCLONE_MAX_DELETE=0")
    assert serials() == [1, 2] and not (WAL / "uncopied").exists()


def test_another_cluster() -> None:
    for folder in NEAR, FAR:
        folder.mkdir(parents=True)
        (folder / FOREIGN).touch()
    same(back_up().count(f"another cluster, up to {FOREIGN}"), 1)
    assert "warning" not in back_up(option="")
    deleting_ends("backup_foreign")


def deleting_ends(kind: str) -> None:
    back_up(option="--copy")
    shell("rm far/" + findings()[kind].split()[-1].rstrip("."))
    back_up(option="--copy")
    same(findings(), {})


def test_first_copy() -> None:
    broken = "ROLLCALL_BACKUP_KEEP=1 RCLONE_CONFIG_VAULT_TYPE=broken"
    back_up(broken, code=1)
    same(list(findings()), ["backup_uncopied"])
    back_up(option="--copy")
    back_up(broken, code=1)  # This also removes the only receipt.
    same(findings(), {})
    back_up("ROLLCALL_BACKUP_REMOTE=typo:far", "--copy", code=1)
    same(list(findings()), ["backup_uncopied"])


def plant_successor() -> None:
    back_up()
    own = next(NEAR.glob("rollcall-*")).name.split("-")[1]
    for name, predecessor in ("unrelated", "a" * 12), ("next", own):
        path = f"{name}/rollcall-{'b' * 12}-1.restored"
        shell(f"mkdir far/{name} && echo {path} 20200101T000000Z {predecessor} end >far/{path}")


def test_successor() -> None:
    plant_successor()
    deleting_ends("cluster_replaced")


def test_an_outage_ends_no_finding() -> None:
    plant_successor()
    (FAR / FOREIGN).touch()
    for variables in "", "RCLONE_CONFIG_VAULT_TYPE=broken":
        back_up(variables, "--copy")
        same(sorted(findings()), ["backup_foreign", "cluster_replaced"])
    shell("rm -r far")
    back_up(option="--copy")
    same(findings(), {})


def test_record() -> None:
    (WAL / "restored").write_text(f"time=20200101T000000Z\npredecessor={'a' * 32}\n")
    for _ in range(2):
        back_up()
        [path] = FAR.glob("*.restored")
        same(path.read_text().split()[1:], ["20200101T000000Z", "a" * 12, "end"])
        path.unlink()


def test_verify() -> None:
    shell("age-keygen -o other && age-keygen -o key && sed 's/$/\r/' key | iconv -t UTF-16 >saved")
    keyed = "ROLLCALL_BACKUP_RECIPIENTS=" + shell("age-keygen -y key").strip()
    assert "came back from" in back_up(keyed, "--verify <saved")
    assert "does not decrypt" in back_up(keyed, "--verify <other", code=1)
    same(serials(), [1])
    assert "would be lost" in back_up("ROLLCALL_BACKUP_REMOTE=", "--verify", code=1)
    assert "cannot be fetched" in back_up("RCLONE_DRY_RUN=true", "--verify", code=1)
    assert not list(NEAR.glob(".*.fetched"))


def test_a_failed_verify_removes_nothing() -> None:
    for _ in range(2):
        back_up(option="")
    for _ in range(2):
        back_up("ROLLCALL_BACKUP_REMOTE=typo:far", "--verify", code=1)
    same(serials(NEAR), [1, 2])
    FAR.mkdir(parents=True)
    (FAR / FOREIGN.replace("00000001", "00000000")).touch()  # This fails only the last step.
    assert "has a problem" in back_up(option="--verify", code=1)
    same([serials(NEAR), serials()], [[1, 2, 3], [0, 1, 2, 3]])


def with_program(name: str, text: str) -> str:
    """The script looks for any program in ROLLCALL_BIN first."""
    shell('mkdir -p bin && ln -sf "$ROLLCALL_BIN/rollcallctl" bin')
    (STACK / "bin" / name).write_text(text)
    (STACK / "bin" / name).chmod(0o700)
    return f"ROLLCALL_BIN={STACK}/bin"


def over_slow_link() -> str:
    """Another backup is taken during each upload, up to the ninth."""
    return with_program("rclone", f"""#!/bin/bash
        [ "$1" != moveto ] || grep -q -e -00000009- {WAL}/backup-serial || {shlex.quote(SCRIPT)}
        PATH={shlex.quote(os.environ["PATH"])} exec rclone "$@"
        """)


def test_slow_link() -> None:
    back_up(option="")
    for copied in [1], [1, 2], [2, 3]:
        back_up(over_slow_link(), "--copy")
        same(serials(), copied)
    assert (WAL / "uncopied").exists()


def test_overtaken_verify() -> None:
    """A scheduled backup is also taken while `verify` waits for the lock of copies."""
    (STACK / "late").write_text(f"""flock() {{
        [ $# -gt 1 ] || {shlex.quote(SCRIPT)} 9>&-
        command flock "$@"
    }}""")
    back_up(f"ROLLCALL_BACKUP_KEEP=9 BASH_ENV=./late {over_slow_link()}", "--verify")
    same([serials(NEAR), serials()], [[1, 2, 3], [1]])


def test_plugin_key() -> None:
    keyed = f"ROLLCALL_BACKUP_RECIPIENTS={PLUGIN_PUBLIC}"
    shell(f"echo {keyed} >plugin.conf")
    setup = '"$ROLLCALL_BIN/rollcallctl" setup --config plugin.conf'
    assert "cannot encrypt" in shell(f"{setup} --check 2>&1", 3)
    assert "NO BACKUPS" in shell(f"{setup} --check-start 2>&1")
    installed = with_program("age-plugin-clear", PLUGIN)
    assert "came back from" in back_up(f"{installed} {keyed}", f"--verify <<<{PLUGIN_SECRET}")


def test_unusable_keys() -> None:
    shell("age-keygen -o classic")
    shell(f"echo {PLUGIN_SECRET} AGE-SECRET-KEY-PQ-1QQQQ | cat - classic >all")
    said = back_up("ROLLCALL_BACKUP_RECIPIENTS=$(age-keygen -y classic)", "--verify <all")
    assert "came back from" in said and "post-quantum key is left out" in said, said


def test_lost_without_remote() -> None:
    shell("mkdir far")
    moving = "ROLLCALL_BACKUP_REMOTE= ROLLCALL_BACKUP_COPY='mv -t far'"
    back_up(moving, "")
    for lost in "near/*", "near":
        shell(f"rm -r {lost} && mkdir -p near")
        back_up(moving, "--copy")
        assert (WAL / "uncopied").exists() and "saved" in back_up(moving, "--if-due")
    back_up(moving, "--copy")
    assert not (WAL / "uncopied").exists() and not back_up(moving, "--if-due")


def test_a_job_that_moves_backups_causes_few_more() -> None:
    def is_taken_again() -> bool:
        shell("rm -f near/*")
        return "saved" in back_up("ROLLCALL_BACKUP_REMOTE=", "--if-due")

    back_up("ROLLCALL_BACKUP_REMOTE=", "")
    same([is_taken_again() for _ in range(4)], [True, True, True, False])
    assert (WAL / "backed-up").exists()
    shell("touch -d '2 days ago' node-1/wal/backup-losses")
    assert is_taken_again()


class Bucket(BaseHTTPRequestHandler):
    """An S3 bucket that accepts one ACL, and may not be listed."""
    protocol_version = "HTTP/1.1"
    acl = ""

    def answer(self, status: int, error: str = "") -> None:
        body = f"<Error><Code>{error}</Code></Error>" if error else ""
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def do_HEAD(self) -> None:
        self.answer(404)

    def do_GET(self) -> None:
        self.answer(403, "AccessDenied")

    def do_PUT(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers.get("X-Amz-Acl", "private") == self.acl:
            self.answer(200)
        else:
            self.answer(400, "AccessControlListNotSupported")


@pytest.fixture
def bucket_port() -> Iterator[int]:
    with ThreadingHTTPServer(("127.0.0.1", 0), Bucket) as server:
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        yield server.server_port
        server.shutdown()


def test_refused_acl(bucket_port: int) -> None:
    config = STACK / "rclone.conf"
    config.write_text("[aws]\ntype = s3\nprovider = Other\nno_head = true\n"
                      f"endpoint = http://127.0.0.1:{bucket_port}\n"
                      "access_key_id = test\nsecret_access_key = test\n")
    bucket = f"AWS_CA_BUNDLE= RCLONE_CONFIG={config} ROLLCALL_BACKUP_REMOTE=aws:bucket"
    for acl in "private", "bucket-owner-full-control":
        Bucket.acl = acl
        (WAL / "copy-findings").write_text("backup_foreign Earlier.\ncluster_replaced Earlier.\n")
        back_up(bucket)
        same(findings(), {})
    shell("echo 'acl = private' >>rclone.conf")
    assert "AccessControlListNotSupported" in back_up(bucket, code=1)
