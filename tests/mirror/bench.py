#!/usr/bin/python3 -B
"""Measures the processor time of an idle run of the mirror, with one node and PostgreSQL.

It needs `make` and `deploy/packages mirror`. Each job's process is already running, and has made
one run. Rollcall's time is that of nginx, the workers, the node and Redis.
"""
import argparse
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from job import ROOT, Job, build


def processor_ms(pid):
    """Returns the time of a process and its running descendants."""
    total = 0
    for task in Path(f"/proc/{pid}/task").glob("*"):
        with suppress(FileNotFoundError, ProcessLookupError):
            ticks = (task / "stat").read_text().rpartition(")")[2].split()[11:13]
            total += sum(map(int, ticks)) * 1000 / os.sysconf("SC_CLK_TCK")
            total += sum(map(processor_ms, (task / "children").read_text().split()))
    return total


def fill(c, people):
    c.connect()
    c.go_live()
    with ThreadPoolExecutor(4) as threads:
        list(threads.map(c.join, [f"person{number}" for number in range(people)]))
    assert len(c.run(budget=3600)) == people
    c.shop.sql("VACUUM ANALYZE")


def measure(c, job, folder, rounds):
    """Returns the median and the range for the job, PostgreSQL and Rollcall."""
    def pids(files):
        return [file.read_text().split()[0] for file in files]

    def used():
        return [sum(map(processor_ms, part)) for part in parts]

    job.call("catch_up", c.org)
    parts = [[job.process.pid], pids([Path(os.environ["PGDATA"], "postmaster.pid")]),
             pids(folder.rglob("*.pid"))]
    revision = c.shop.sql("SELECT revision FROM rollcall_directories")
    costs = []
    for _ in range(rounds):
        before = used()
        job.call("catch_up", c.org)
        costs.append([end - start for start, end in zip(before, used())])
    assert c.shop.sql("SELECT revision FROM rollcall_directories") == revision, "a run was not idle"
    return [f"{median(ms):.0f} ({min(ms):.0f} to {max(ms):.0f})" for ms in zip(*costs)]


def compare(folder, options):
    # The tests' modules read the cluster's folder and port when they are imported.
    os.environ.update(D=str(folder), P=str(options.port))
    sys.path.append(str(ROOT / "tests/e2e"))
    from customer import application, by_the_guide

    with application(by_the_guide("go"), "postgresql") as new_customer:
        c = new_customer()
        fill(c, options.people)
        print(f"{options.people:,} people, {os.cpu_count()} cores, load {os.getloadavg()[0]:.1f}")
        print("| processor time, ms | the job | PostgreSQL | Rollcall |")
        first = c.jobs[0]
        for language in "Go", "Ruby", "PHP":
            command = build(language.lower(), folder)
            job = Job(command, first.log, first.defaults["url"], first.defaults["token"])
            with closing(job):
                print("|", " | ".join([language, *measure(c, job, folder, options.rounds)]), "|")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for name, default in {"--people": 10000, "--rounds": 7, "--port": 18600}.items():
        parser.add_argument(name, type=int, default=default, help="default: %(default)s")
    options = parser.parse_args()
    os.environ.setdefault("ROLLCALL_ALLOW_ROOT", "yes")
    with TemporaryDirectory(prefix="rollcall-mirror-", dir="/tmp") as folder:
        def local(*words):
            subprocess.run([ROOT / "deploy/local", *words, "--dir", folder], check=True,
                           stdout=subprocess.DEVNULL)

        try:
            local("up", "--nodes", "1", "--port", str(options.port))
            compare(Path(folder), options)
        finally:
            local("down")


main()
