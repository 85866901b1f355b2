#!/usr/bin/env -S python3 -B
"""file_runs.py URL WORKERS_PID_FILE ROUNDS LARGE SMALL prints the results for file.sh."""
import os
import re
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from source_customer import Customer, first_admin, roster

URL, PID_FILE, ROUNDS, *SIZES = sys.argv[1:]


def workers():
    return Path(PID_FILE).read_text().split()


def children_cpu_s():
    """Returns the processor time of the workers' children that have ended."""
    fields = [Path(f"/proc/{pid}/stat").read_text().split() for pid in workers()]
    return sum(int(one[15]) + int(one[16]) for one in fields) / os.sysconf("SC_CLK_TCK")


def children_peaks_kib():
    for worker in workers():
        for pid in Path(f"/proc/{worker}/task/{worker}/children").read_text().split():
            try:
                status = Path(f"/proc/{pid}/status").read_text()
            except OSError:
                continue
            yield from map(int, re.findall(r"VmHWM:\s+(\d+)", status))


def measure(key, neighbour, work):
    """Reads in another directory while `work` runs, and samples the reader's peak memory."""
    began, cpu_s, peaks, reads = time.monotonic(), children_cpu_s(), [0], []
    with ThreadPoolExecutor(1) as pool:
        result = pool.submit(work)
        while (now := list(children_peaks_kib())) or not result.done():
            peaks += now
            asked = time.monotonic()
            assert neighbour.ask("GET", "/scim/v2/Users")[0] == 200
            reads.append((time.monotonic() - asked) * 1000)
            time.sleep(0.02)
    print(f"file.{key}.s {time.monotonic() - began:.2f}")
    print(f"file.{key}.cpu_s {children_cpu_s() - cpu_s:.2f}")
    print(f"file.{key}.mib {max(peaks) / 1024:.0f}")
    print(f"file.{key}.read_ms {statistics.median(reads):.2f}")
    print(f"file.{key}.longest_ms {max(reads):.1f}", flush=True)
    return result.result()


def hostile_files():
    """Yields the costliest files that are known within the limits, with their settings."""
    def sheet(names, cells, rows):
        lines = (f"{i},A{i},{cells(i)}\n" for i in range(1, rows + 1))
        return (f"ID,Name,{names}\n" + "".join(lines)).encode()

    ignored = ",".join(f"ignore=x{i}" for i in range(300))
    words = ",".join(f"w{i}=active" for i in range(300))
    yield "cells", sheet(",".join(f"c{i}" for i in range(498)), lambda i: ",".join(["nam"] * 498),
                         3999), {"columns": ignored + ",active=,end="}
    yield "statuses", sheet(",".join(["Status"] * 198), lambda i: ",".join(["a-a-a-a"] * 198),
                            9999), {"statuses": words}
    yield "groups", sheet("Groups", lambda i: "|".join(f"{i + 9 * j:x}" for j in range(10)),
                          199000), {}
    yield "unsplit", sheet("Title", lambda i: "x" if i == 1 else " ".join("1" * 20000) + ",x",
                           400), {}


def main():
    admin = first_admin(URL)
    neighbour, cases = Customer(URL, "neighbour", admin), []
    for name, size in zip(("large", "small"), map(int, SIZES)):
        customer, file = Customer(URL, name, admin), roster(size)
        plan = customer.preview(file)[1]["plan"]
        counts = measure(f"{name}.first", neighbour, lambda: customer.send(file, confirm=plan))
        assert counts["users"] == size < counts["written"], counts
        cases.append((name, size, customer, file))
    for name, size, customer, file in cases * int(ROUNDS):
        counts = measure(f"{name}.unchanged", neighbour, lambda: customer.send(file))
        assert (counts["users"], counts["written"]) == (size, 0), counts
    hostile = Customer(URL, "hostile", admin)
    for name, file, query in hostile_files():
        status, answer = measure(f"hostile.{name}", neighbour,
                                 lambda: hostile.preview(file, **query))
        assert status == 200, (name, answer["detail"])


if __name__ == "__main__":
    main()
