#!/usr/bin/env -S python3 -B
"""first_run.py KEY file|ldap SIZE URL NODE_FOLDER CONNECTOR prints the results for first.sh."""
import itertools
import os
import statistics
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from source_customer import Customer, first_admin, roster

KEY, KIND, SIZE, URL, FOLDER, CONNECTOR = sys.argv[1:]


def pids(program):
    return Path(FOLDER, f"{program}.pid").read_text().split()


def cpu_s(processes, of_ended_children=False):
    first = 13 if of_ended_children else 11
    stats = [Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split() for pid in processes]
    return sum(int(one[first]) + int(one[first + 1]) for one in stats) / os.sysconf("SC_CLK_TCK")


def children(processes):
    return [child for pid in processes
            for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


def processor_times():
    return {"connector": cpu_s([*pids("app"), os.getpid()], of_ended_children=True),
            "nginx": cpu_s(children(pids("nginx"))),
            "workers": cpu_s(pids("app")),
            "node": cpu_s(pids("raft") + pids("redis"))}


def timed_ms(customer, status, *request):
    began = time.monotonic()
    answer = customer.ask(*request)
    assert answer[0] == status, answer
    return (time.monotonic() - began) * 1000


def measure(neighbour, work):
    """Reads and writes in another directory while `work` runs."""
    began, before, latencies = time.monotonic(), processor_times(), {"read": [], "write": []}
    with ThreadPoolExecutor(1) as pool:
        counts = pool.submit(work)
        for number in itertools.count():
            user = {"userName": f"n{number}", "externalId": f"n{number}"}
            latencies["read"].append(timed_ms(neighbour, 200, "GET", "/scim/v2/Users?count=1"))
            latencies["write"].append(timed_ms(neighbour, 201, "POST", "/scim/v2/Users", user))
            if counts.done() and not children(pids("app")):
                break
            time.sleep(0.02)
    print(f"{KEY}.s {time.monotonic() - began:.2f}")
    assert counts.result()["users"] == int(SIZE) < counts.result()["written"], counts.result()
    used = {program: now - before[program] for program, now in processor_times().items()}
    for program, seconds in (used | {"cpu": sum(used.values())}).items():
        print(f"{KEY}.{program}_s {seconds:.2f}")
    for kind, times in latencies.items():
        print(f"{KEY}.{kind}_p50_ms {statistics.median(times):.2f}")
        print(f"{KEY}.{kind}_p99_ms {sorted(times)[len(times) * 99 // 100]:.2f}")


def main():
    admin = first_admin(URL)
    neighbour, customer = Customer(URL, "neighbour", admin), Customer(URL, "first", admin)
    if KIND == "file":
        file = roster(int(SIZE))
        plan = customer.preview(file)[1]["plan"]
        measure(neighbour, lambda: customer.send(file, confirm=plan))
        return
    with customer.slapd(CONNECTOR, int(SIZE)) as (_, command):
        def copy():
            subprocess.run(command, stdout=subprocess.DEVNULL, check=True, timeout=3600)
            return customer.counts()

        measure(neighbour, copy)


if __name__ == "__main__":
    main()
