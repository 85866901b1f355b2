"""Measures the processor time of an idle run of the mirror, with one node and PostgreSQL.

It needs `make`, `deploy/packages mirror`, and setup-go and setup-java in this folder. Each job's
process is already running, and has made one run, or 30 in Java, whose JVM has its default options.
Rollcall's time is that of nginx, the workers, the node and Redis.

With --customers, it instead times a run for all of them, side by side with the mirror of the
last release, which tests/upgrade/build unpacks.
"""
import argparse
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from unittest.mock import patch

from job import JAVA_OPTIONS, ROOT, Job, build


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


def measure(c, job, folder, rounds):
    """Returns the median and the range for the job, PostgreSQL and Rollcall."""
    def pids(files):
        return [file.read_text().split()[0] for file in files]

    def used():
        return [sum(map(processor_ms, part)) for part in parts]

    for _ in range(30 if job.is_java else 1):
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


def time_beside_release(customers: list, jobs: list[Job], rounds: int) -> list[str]:
    """Returns a row of the table. The two jobs take turns, so that both meet the same load."""
    from server import last_index

    def one_round() -> list[float]:
        seconds = [0.0, 0.0]
        for number, c in enumerate(customers):
            for side in number % 2, 1 - number % 2:
                start = time.perf_counter()
                jobs[side].call("catch_up", c.org)
                seconds[side] += time.perf_counter() - start
        return [*seconds, seconds[1] / seconds[0]]

    one_round()
    entries = last_index()
    results = [one_round() for _ in range(rounds)]
    figures = [f"{median(one):.2f} ({min(one):.2f} to {max(one):.2f})" for one in zip(*results)]
    return [*figures, str(last_index() - entries)]


def compare(folder, options):
    # The tests' modules read the cluster's folder and port when they are imported.
    os.environ.update(D=str(folder), P=str(options.port))
    sys.path += [str(ROOT / "tests/e2e"), str(ROOT / "tests/support")]
    from customer import application, by_the_guide
    from needs import LAST_RELEASE, LAST_TREE

    with application(by_the_guide("go"), "postgresql") as new_customer:
        customers = [new_customer() for _ in range(options.customers or 1)]
        for c in customers:
            fill(c, options.people)
        c.shop.sql("VACUUM ANALYZE")
        print(f"{options.people:,} people, {os.cpu_count()} cores, load {os.getloadavg()[0]:.1f}")
        print(f"| seconds | {LAST_RELEASE} | now | ratio | log entries |" if options.customers
              else "| processor time, ms | the job | PostgreSQL | Rollcall |")
        first = c.jobs[0]
        settings = first.log, first.defaults["url"], first.defaults["token"]
        for language in ["Go", "Ruby", "PHP"] + ([] if options.customers else ["Java"]):
            command = [word for word in build(language.lower(), folder) if word not in JAVA_OPTIONS]
            job = Job(command, *settings)
            with closing(job):
                if options.customers:
                    with patch.dict(os.environ, RELEASE=LAST_RELEASE):
                        released = build(language.lower(), folder / "released", LAST_TREE)
                    with closing(Job(released, *settings)) as old:
                        cells = time_beside_release(customers, [old, job], options.rounds)
                else:
                    cells = measure(c, job, folder, options.rounds)
            print("|", " | ".join([language, *cells]), "|")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    defaults = {"--people": 10000, "--customers": 0, "--rounds": 7, "--port": 18600}
    for name, default in defaults.items():
        parser.add_argument(name, type=int, default=default, help="default: %(default)s")
    options = parser.parse_args()
    os.environ.setdefault("ROLLCALL_ALLOW_ROOT", "yes")
    # Name a closed port as the resolver, so that the claimed domains are looked up nowhere.
    os.environ["ROLLCALL_DNS_SERVERS"] = f"127.0.0.1:{options.port}"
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
