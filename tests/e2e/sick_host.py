#!/usr/bin/env -S python3 -B
"""One host of three falls sick and stays so, behind the manual's HAProxy and under Prometheus.

cluster/sick_test.py runs this program with a role and a fault, such as `leader-disk_full`.
"""
import fcntl
import json
import os
import re
import shlex
import signal
import subprocess
import sys
import textwrap
import time
from contextlib import suppress
from itertools import count
from pathlib import Path

from harness import STACK, shell, up
from scim import FRONT, NODES, USER, Directory, patch_body
from waiting import wait_until
from web import BROKEN, CLOSE, PATIENCE_S, send
from webhooks import ROOT, Endpoint, Receiver

BALANCER, PROMETHEUS = FRONT + 50, FRONT + 51
ANSWER_S = 2  # A later answer counts as a failure.
FLUSH_S = 3  # of a slow disk
STEADY_S = 20  # The service is back once no request has failed for so long.


def start(command):
    with (STACK / "tools.log").open("a") as log:
        subprocess.Popen(["bash", "-c", command], cwd=STACK, stdout=log, stderr=log)


def get(port, path):
    with suppress(*BROKEN):
        answer = send(port, "GET", path, headers=CLOSE)
        return answer if answer.status == 200 else None


def address(host):
    return f"127.0.0.1:{FRONT + int(host)}"


def pids(host, part):
    return map(int, (STACK / f"node-{host}/{part}.pid").read_text().split())


def start_haproxy():
    page = Path(ROOT, "docs/operate/monitoring.md").read_text()
    text = textwrap.dedent(re.search(r"^    listen rollcall\n(    .*\n)+", page, re.M)[0])
    text = re.sub(r"bind .*", f"bind 127.0.0.1:{BALANCER}", text)
    text = re.sub(r"10\.0\.0\.(\d):8080", lambda found: address(found[1]), text)
    (STACK / "haproxy.cfg").write_text(text)
    start("PATH=$PATH:/usr/sbin haproxy -db -n 100 -f haproxy.cfg")
    wait_until(lambda: shell(f"ss -Hltn sport = {BALANCER}"))


def start_prometheus():
    """As with the default timeout, a scrape outlasts a worker's wait for its node."""
    rules = Path(ROOT, "deploy/monitoring/alerts.yml").read_text()
    (STACK / "alerts.yml").write_text(re.sub(r"(?m)^( +for:) .*", r"\1 8s", rules))
    (STACK / "prometheus.yml").write_text(json.dumps({
        "global": {"scrape_interval": "7s", "scrape_timeout": "7s", "evaluation_interval": "4s"},
        "rule_files": ["alerts.yml"],
        "scrape_configs": [{"job_name": "rollcall",
                            "static_configs": [{"targets": list(map(address, NODES))}]}]}))
    start("prometheus --config.file prometheus.yml --storage.tsdb.path series --log.level warn "
          f"--web.listen-address 127.0.0.1:{PROMETHEUS}")
    wait_until(lambda: get(PROMETHEUS, "/-/ready"))


def named_by(alert):
    found = get(PROMETHEUS, "/api/v1/alerts").json["data"]["alerts"]
    return {one["annotations"]["summary"].partition(": ")[0] for one in found
            if one["state"] == "firing" and one["labels"]["alertname"] == alert}


def fill_disk(host, d):
    """The log allocates its room ahead, so large writes use that up."""
    shell(f"cat /dev/zero >node-{host}/wal/filler", 1)
    path = f"{d.root}/scim/v2/Users/{d.user('ballast')}"
    body, last = patch_body(*[("replace", "title", "x" * 1000)] * 30), None
    for _ in range(500):
        for _ in range(10):
            status = send(FRONT + host % 3 + 1, "PATCH", path, body, d.bearer).status
            if status != 200:
                break
        page = get(FRONT + host, "/metrics").body.decode()
        before, last = last, re.findall(r"\nrollcall_raft_last_index \d+", page)
        if "\nrollcall_wal_full 1" in page and (last == before or status == 503):
            return
    raise AssertionError(f"the log still has room, and the last write got {status}")


def inject(host, calls, fault, afterwards=""):
    pid, = pids(host, "raft")
    start(f"strace -f -qq -o /dev/null -e trace={calls} -e inject={calls}:{fault} -p {pid}; "
          + afterwards)
    with suppress(FileNotFoundError):
        wait_until(lambda: re.search(r"TracerPid:\t[1-9]|State:\tZ",
                                     Path(f"/proc/{pid}/status").read_text()))


def protect_disk(host, _):
    """Open files prevent a remount, so strace fails their writes. The loop stands for systemd."""
    pid, = pids(host, "raft")
    node = shlex.join(Path(f"/proc/{pid}/cmdline").read_text().split("\0")[:-1])
    inject(host, "pwrite64,pwritev,fallocate,fdatasync,fsync", "error=EROFS",
           f"mount -o remount,ro node-{host}/wal && while sleep 2; do {node}; done")


def slow_disk(host, _):
    inject(host, "fdatasync,fsync", f"delay_enter={FLUSH_S}s")


def hang(part):
    def stop(host, _):
        for pid in pids(host, part):
            os.kill(pid, signal.SIGSTOP)
    return stop


FAULTS = {
    "redis": (hang("redis"), "RollcallRedisDown"),
    "disk_full": (fill_disk, "RollcallWriteRefusedDiskFull"),
    "disk_slow": (slow_disk, "RollcallDiskStalls"),
    "sender": (hang("sender"), "RollcallSenderDown"),
    "workers": (hang("app"), "RollcallHostDown"),
    "node": (hang("raft"), "RollcallNodeDown"),
    "disk_read_only": (protect_disk, "RollcallNodeDown"),
}


def join_and_leave(d, name):
    """These are four requests, so each of them comes to each of three hosts in turn."""
    def ask(method, path, body=None):
        answer = send(BALANCER, method, d.root + path, body, d.bearer | CLOSE, ANSWER_S)
        if answer.status >= 500:
            raise ConnectionError(f"{method} {path}: {answer.status} {answer.body}")
        assert answer.status < 300, answer
        return answer.json

    user = ask("POST", "/scim/v2/Users", {"schemas": [USER], "userName": name, "externalId": name})
    assert ask("GET", f"/access?externalId={name}")["allowed"]
    ask("PATCH", f"/scim/v2/Users/{user['id']}", patch_body(("replace", "active", False)))
    assert not ask("GET", f"/access?externalId={name}")["allowed"]


def watch(d, receiver, host, alert):
    began = failed = time.monotonic()
    left, steady, error = {}, 0, None
    for number in count():
        try:
            join_and_leave(d, name := f"person-{number}-x")
            left[name], steady = time.monotonic(), steady + 1
        except (*BROKEN, TimeoutError) as caught:
            failed, steady, error = time.monotonic(), 0, caught
        time.sleep(0.5)
        arrived = {re.search(r"person-\d+-x", str(post.json))[0]: post.time
                   for post in receiver.posts[::-1] if post.json["type"] == "user.deactivated"}
        named = named_by(alert)
        lacks = [text for text, holds in {
            f"service ({error!r})": steady >= 6 and time.monotonic() - failed >= STEADY_S,
            "webhooks": left and left.keys() <= arrived.keys(),
            f"{alert} ({named})": named == {address(host)}}.items() if not holds]
        if not lacks:
            delay = max(0, *(arrived[name] - left[name] for name in left))
            return f"last failure after {failed - began:.1f} s, slowest webhook {delay:.1f} s"
        assert time.monotonic() - began < PATIENCE_S, f"host {host} is sick; missing: {lacks}"


def only_the_full_host_may_stop(host):
    def ctl(node, command, code=0):
        return shell(f"$ROLLCALL_BIN/rollcallctl {command} --socket node-{node}/raft.sock 2>&1",
                     code)

    healthy = {1, 2, 3} - {host}
    for node in 1, 2, 3:
        said = ctl(node, "member list")
        assert re.findall(r"(?m)^(\d) .*cannot append", said) == [str(host)], said
        assert "0 hosts may fail now" in said, said
    for node in healthy:
        assert "writes would stop" in ctl(node, "drain", 1)
    assert "may be stopped" in ctl(host, "drain")


def run_case(role, fault):
    sicken, alert = FAULTS[fault]
    with (STACK.parent / "starting").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Starts cost the most, so they take turns.
        shell("ip link set lo up && for wal in node-{1,2,3}/wal; do "
              "mkdir -p $wal && mount -t tmpfs -o size=64m,mode=700 rollcall $wal || exit; done")
        up()
    start_prometheus()
    start_haproxy()
    d, receiver = Directory("acme"), Receiver()
    Endpoint(receiver.url, d).test()
    leader = wait_until(lambda: (found := get(FRONT + 1, "/cluster")) and found.json["leader"])
    host = leader if role == "leader" else leader % 3 + 1
    sicken(host, d)
    print(watch(d, receiver, host, alert))
    if fault == "disk_full":
        only_the_full_host_may_stop(host)


if __name__ == "__main__":
    assert os.getpid() == 1, "this program needs the namespaces of sick_test.py"
    run_case(*sys.argv[1].split("-"))
