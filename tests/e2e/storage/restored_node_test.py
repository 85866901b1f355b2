"""What `rollcallctl restore` leaves and prints, and what the node of a trial refuses."""
import os
import pty
import re
import select
import subprocess
import time
from datetime import datetime
from pathlib import Path

import pytest

from harness import STACK, down, kill, shell, up
from scim import same
from waiting import wait_until
from webhooks import ROOT, Endpoint, Receiver, request

CTL = os.environ["ROLLCALL_BIN"] + "/rollcallctl"
NODE = ('timeout 60 "$ROLLCALL_BIN"/rollcall-node --id 1 --cluster second --redis $N/redis.sock '
        "--socket $D/other.sock")
ACME = "/directories/acme"

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("own_cluster")]


def ctl(words: str, code: int = 0) -> str:
    return shell(f"'{CTL}' {words} --socket $N/raft.sock 2>&1", code)


def restore(folder: str, options: str = "", before: str = "", code: int = 0) -> str:
    return shell(f"{before} '{CTL}' restore saved --dir {folder} --cluster second {options} 2>&1",
                 code)


def replace_cluster(options: str) -> None:
    ctl("backup saved")
    down()
    shell("rm -r $N nodes && mkdir -m 700 $N")
    restore("$N/wal", options)
    shell('"$ROOT"/deploy/local up --dir $D' + ("" if "--trial" in options else " --nodes 1"))


def add_source() -> None:
    request("POST", "/directories", {"name": "acme", "match": "externalId", "live": False}, 201)
    request("POST", ACME + "/source/runs", {"type": "ldap"}, 201)


def test_records() -> None:
    def now() -> str:
        return time.strftime("time=%Y%m%dT%H%M%SZ", time.gmtime(time.time()))

    ctl("backup saved")
    before = now()
    restore("real")
    when, predecessor = (STACK / "real/restored").read_text().splitlines()
    assert before <= when <= now(), when
    same(predecessor, "predecessor=" + request("GET", "/cluster")["cluster_id"])
    same(shell("ls -A real").split(), ["lock", "restore", "restored"])
    restore("tried", before="ROLLCALL_RESTORE_TRIAL=yes")
    same(shell("ls -A tried").split(), ["lock", "restore", "restored", "trial"])


def report() -> None:
    add_source()
    url = Receiver().url
    Endpoint(url + "/s3cret", None)
    for number in range(30):
        token = {"name": f"okta-{number}", "role": "write", "directory": "acme"}
        request("POST", "/tokens", token, 201)
    ctl("backup saved")
    began = time.time()
    said = restore("reported")
    steps = re.findall(r'event=restore_step step=(\d) text="(.*?)\. (.*)"', said)
    page = Path(ROOT, "docs/operate/restore.md").read_text()
    same([step[:2] for step in steps], re.findall(r"^### (\d)\. (.*)", page, re.M))
    tokens, sources, endpoints, removals = (step[2] for step in steps)
    times = re.findall(r"last_write at=(\S+)", said) + re.findall(r"\S+:00Z", removals)
    kept, first, last = (datetime.fromisoformat(text).timestamp() for text in times)
    assert kept - 70 < first <= kept - 10 and began < last <= time.time() + 60, times
    assert tokens.endswith(f", for acme) and {30 - tokens.count('okta-')} more."), tokens
    same(said.count("event=restore_token "), 30)
    assert "runs: acme." in sources and endpoints.endswith(": acme."), steps
    assert url.removesuffix("/hook") in endpoints and "s3cret" not in said, said
    same(re.findall(r"event=(\w+)", restore("quiet", "--trial")), ["last_write", "restore_ready"])


def progress() -> None:
    """The backup trickles in until the terminal shows something."""
    screen, terminal = pty.openpty()
    command = [CTL, "restore", "-", "--dir", str(STACK / "slow"), "--cluster", "second", "--trial"]
    with (subprocess.Popen(command, stdin=subprocess.PIPE, stderr=terminal, bufsize=0) as child,
          (STACK / "saved").open("rb") as backup):
        assert child.stdin
        while not select.select([screen], [], [], 0.2)[0]:
            assert child.stdin.write(backup.read(16)), "no progress was shown"
        assert os.read(screen, 100).startswith(b"\rReading the backup: ")
        child.communicate(backup.read())
    same(child.returncode, 0)


def interruption() -> None:
    """A limit on the size of files makes the backup's write fail, as a full disk does."""
    restore("cut", "--trial", before="trap '' XFSZ; ulimit -f 1;", code=1)
    same(shell("ls -A cut").split(), ["lock"])
    restore("cut")
    (STACK / "cut/restore").unlink()  # This is what a kill before the last step leaves.
    assert "was interrupted" in shell(f"{NODE} --dir cut 2>&1", 3)


def test_a_trial_stays_alone() -> None:
    own, other = "127.0.0.1:$((P + 101))", "127.0.0.1:$((P + 102))"
    replace_cluster("--trial")
    for change in f"add 2 {other}", f"add 2 {other} --learner", f"replace 1 2 {other}":
        assert "is a trial" in ctl(f"member {change} --no-wait", 1)
    same(len(request("GET", "/cluster")["members"]), 1)
    kill("raft")
    restore("unstarted", "--trial")
    for folder in "$N/wal", "unstarted":
        for peers in f"--members 1={own},2={other}", f"--join {other}":
            assert "holds a trial" in shell(f"! {NODE} --dir {folder} --raft {own} {peers} 2>&1")

    # The advice for a misplaced restore must not leave the marker behind.
    shell("mkdir -m 700 misplaced")
    restore("misplaced", "--trial")
    said = shell('"$ROOT"/deploy/local up --dir misplaced --port $((P + 10)) 2>&1', 1)
    shell(re.findall(r"(mkdir .*), or delete", said)[0] + " && test -e misplaced/node-1/wal/trial")


@pytest.mark.cluster(ROLLCALL_DOCTOR_INTERVAL_MS=100, ROLLCALL_DOCTOR_IGNORE="disk")
def test_a_trial_delivers_and_runs_nothing() -> None:
    receiver = Receiver()
    add_source()
    old = Endpoint(receiver.url, None, sync=True)
    replace_cluster("--trial")
    kill("sender")
    receiver.posts.clear()
    old.patch(paused=False)
    new = Endpoint(receiver.url, None)
    request("POST", new.path + "/test", status=202)
    request("POST", "/users", {"name": "Ann"}, 201)
    kill("raft")
    log = STACK / "node-1/log/sender.log"
    log.unlink()
    up()
    wait_until(lambda: receiver.posts or "event=standing_by" in log.read_text())

    request("POST", ACME + "/source/run", status=202)
    for root in ACME, "/directories/default":
        assert "trial" in request("POST", root + "/source/runs", {"type": "ldap"}, 409)["detail"]

    assert "event=trial " in (STACK / "node-1/log/raft.log").read_text()
    assert " trial=1" in ctl("status") and request("GET", "/cluster")["trial"]
    (STACK / "open.conf").write_text("ROLLCALL_OPEN_ACCESS=yes\n")
    wait_until(lambda: request("GET", "/cluster")["problems"] == [])
    assert "trial: This cluster is a trial" in ctl("doctor --config open.conf")
    assert new.get()["waiting"] > 0
    same(receiver.posts, [])

    # A trial is promoted by restoring its backup.
    replace_cluster("--cluster third")
    assert "trial" not in request("GET", "/cluster")
    new.patch(paused=False)
    receiver.got(1)
    request("POST", ACME + "/source/run", status=202)
    request("POST", ACME + "/source/runs", {"type": "ldap"}, 201)


def test_report_progress_and_interruption() -> None:
    report()
    progress()
    interruption()
