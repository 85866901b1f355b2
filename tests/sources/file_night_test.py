"""A hard night: all customers run the manual's command at the same second, beside two large first
files, and a node is killed. Afterwards each leaver must be out, or the customer has a warning.

NIGHT=full gives a night of full size, in which the node stays down. It takes minutes.
"""
import os
import re
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from threading import Thread

import pytest

from file_customer import FileCustomer
from file_judge import children
from file_rows import UTC_OFFSET, csv_of, staff
from harness import STACK, shell, up
from scim import FRONT
from waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.cluster(nodes=3, ROLLCALL_WORKERS=2)]

GUIDE = Path(__file__).resolve().parents[2] / "docs/guides/files.md"
NIGHTS = {"small": dict(customers=20, first_rows=2000, restarts_at_once=True),
          "full": dict(customers=200, first_rows=100_000, restarts_at_once=False)}
STAFF, LEAVER = 40, "7"
#: A run that died with its node raises the warning after five minutes.
SILENCE_S = 300


def command_for(url):
    """Returns the manual's command with this URL."""
    command, = re.findall(r"^.*curl --fail --retry .*", GUIDE.read_text(), re.M)
    command, found = re.subn(r"https://HOST/directories/acme/source/file", f"'{url}'", command)
    assert found == 1
    return command


def start_job(c, file, start_signal, query=""):
    """Starts the manual's command, which waits for the end of the descriptor `start_signal`."""
    command = command_for(f"http://127.0.0.1:{FRONT}{c.root}/source/file{query}")
    (folder := STACK / "jobs" / c.name).mkdir(parents=True)
    (folder / "people.csv").write_bytes(file)
    token = c.d.bearer["Authorization"].split()[1]
    with (folder / "output").open("w") as output:
        return subprocess.Popen(["sh", "-c", f"read -r line; {command}"], cwd=folder,
                                env={"PATH": os.environ["PATH"], "TOKEN": token},
                                stdin=start_signal, stdout=output, stderr=output, process_group=0)


def end_job(job):
    if job.poll() is None:
        os.killpg(job.pid, signal.SIGKILL)
    job.wait()


def host_that_reads(c):
    """Returns the folder of the node whose worker has a child for this customer, or None."""
    return next((host for host in STACK.glob("node-?") if children(host, c.name)), None)


def active_count(c):
    return c.d.read("/Users?count=0&filter=active+eq+true")["totalResults"]


def is_out(c):
    return not c.user(LEAVER).active


def play_night(customers, first_rows, restarts_at_once):
    nightly, newcomers = ([FileCustomer() for _ in range(count)] for count in (customers, 2))
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda c: c.begin(STAFF), nightly))
    # A long unused column makes even the small form's first files large.
    first = csv_of(staff(first_rows, salary="9" * (1_000_000 // first_rows)))
    plans = [c.preview(first)["plan"] for c in newcomers]
    file = csv_of(staff(STAFF).edit(LEAVER, status="Terminated"))

    with ExitStack() as stack:
        def start_together(orders):
            reading_end, writing_end = os.pipe()
            jobs = [start_job(c, body, reading_end, query) for c, body, query in orders]
            for job in jobs:
                stack.callback(end_job, job)
            os.close(reading_end)
            return jobs, lambda: os.close(writing_end)

        jobs, start_night = start_together((c, file, "") for c in nightly)
        first_jobs, start_first = start_together(
            (c, first, f"?utc_offset={UTC_OFFSET}&confirm={plan}")
            for c, plan in zip(newcomers, plans))
        start_first()
        victim = wait_until(lambda: host_that_reads(newcomers[0]), "a first file's reader")
        start_night()
        began = time.monotonic()
        wait_until(lambda: any(job.poll() is not None for job in jobs), pause_s=0.005)
        os.killpg(int((victim / "raft.pid").read_text()), signal.SIGKILL)
        assert any(job.poll() is None for job in jobs), "the kill came after the night"
        if restarts_at_once:
            wait_until(lambda: not shell(f"ps -o stat= -p $(cat {victim}/raft.pid) | grep -v Z; :"))
            up()
        wait_until(lambda: None not in [job.poll() for job in jobs], "the end of all jobs",
                   seconds=900, pause_s=0.5)
        print(f"{customers} jobs ended after {time.monotonic() - began:.0f} s")
        assert [job.returncode for job in jobs] == [0] * customers
        wait_until(lambda: None not in [job.poll() for job in first_jobs], "both first files",
                   seconds=900, pause_s=0.5)

    for c in nightly:
        wait_until(lambda: is_out(c) or c.warnings(), c.name, seconds=2 * SILENCE_S, pause_s=1)
    for c, job in zip(newcomers, first_jobs):
        wait_until(lambda: active_count(c) == first_rows or c.warnings(), c.name,
                   seconds=3 * SILENCE_S, pause_s=2)
        print(f"first file: exit {job.returncode}, {active_count(c)} active, {c.warnings()}")
    print(f"{sum(map(is_out, nightly))} of {customers} leavers are out")


def test_a_night_loses_no_file(own_cluster):
    play_night(**NIGHTS[os.environ.get("NIGHT", "small")])


class ScriptedServer(BaseHTTPRequestHandler):
    """Answers each file with the next of the server's `statuses`. With None, it only hangs up."""

    protocol_version = "HTTP/1.1"

    def do_PUT(self):
        self.server.files.append(self.rfile.read(int(self.headers["Content-Length"])))
        self.close_connection = True
        if status := next(self.server.statuses, 200):
            self.send_response(status)
            self.send_header("Connection", "close")
            self.end_headers()


@pytest.mark.parametrize("statuses, exit_code", [
    ([200], 0), ([503, 200], 0), ([None, 200], 0), ([None, None, 200], 0), ([None] * 3, 1),
    ([422], 1), ([None, 401], 1)], ids=str)
def test_the_command_repeats_a_broken_connection_and_no_refusal(tmp_path, statuses, exit_code):
    (tmp_path / "people.csv").write_bytes(file := csv_of(staff(3)))
    with HTTPServer(("127.0.0.1", 0), ScriptedServer) as server:
        server.statuses, server.files = iter(statuses), []
        Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        command = command_for(f"http://127.0.0.1:{server.server_port}/source/file")
        # Many jobs are scripts with `set -e`, which must not end the loop.
        job = subprocess.run(["sh", "-ec", f"sleep() {{ :; }}; {command}"], cwd=tmp_path,
                             env={"PATH": os.environ["PATH"], "TOKEN": "token"}, timeout=60)
        server.shutdown()
    assert (job.returncode, server.files) == (exit_code, [file] * len(statuses))
