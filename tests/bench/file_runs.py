#!/usr/bin/env -S python3 -B
"""file_runs.py URL WORKERS_PID_FILE ROUNDS LARGE SMALL prints the results for file.sh."""
import http.client
import json
import os
import re
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import urlencode

URL, PID_FILE, ROUNDS, *SIZES = sys.argv[1:]
HEADER = ("Employee ID,First Name,Last Name,Work Email,Job Title,Groups,Status,Hire Date,"
          "Termination Date,Manager ID\n")


def api(method, path, body=None, token=None):
    headers = {"Content-Type": "text/csv" if isinstance(body, bytes) else "application/json"}
    if token:
        headers["Authorization"] = f"Bearer {token}"
    connection = http.client.HTTPConnection(URL.removeprefix("http://"), timeout=120)
    connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, headers)
    answer = connection.getresponse()
    return answer.status, json.load(answer)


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


class Customer:
    def __init__(self, name, admin):
        self.root = f"/directories/{name}"
        api("POST", "/directories", {"name": name, "match": "externalId"}, admin)
        wanted = {"name": name, "role": "write", "directory": name}
        self.token = api("POST", "/tokens", wanted, admin)[1]["token"]

    def ask(self, method, path, body=None):
        return api(method, self.root + path, body, self.token)

    def preview(self, file, **query):
        return self.ask("POST", f"/source/preview?{urlencode(query)}", file)

    def send(self, file, **query):
        """Returns the source's counts once the run has ended."""
        status, answer = self.ask("PUT", f"/source/file?{urlencode(query)}", file)
        assert status in (200, 202), answer
        while (source := self.ask("GET", "/source")[1])["running"]:
            time.sleep(0.2)
        assert source["error"] is None, source
        return source["counts"]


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


def roster(size):
    rows = (f"{i:06},Ann,Lee{i},ann.lee{i}@corp.test,Clerk,Team {i // 200},Active,2020-03-02,,"
            f"{i // 10 + 1:06}\n" for i in range(1, size + 1))
    return (HEADER + "".join(rows)).encode()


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
    admin = api("POST", "/tokens", {"name": "admin", "role": "admin"})[1]["token"]
    neighbour, cases = Customer("neighbour", admin), []
    for name, size in zip(("large", "small"), map(int, SIZES)):
        customer, file = Customer(name, admin), roster(size)
        plan = customer.preview(file)[1]["plan"]
        counts = measure(f"{name}.first", neighbour, lambda: customer.send(file, confirm=plan))
        assert counts["users"] == size < counts["written"], counts
        cases.append((name, size, customer, file))
    for name, size, customer, file in cases * int(ROUNDS):
        counts = measure(f"{name}.unchanged", neighbour, lambda: customer.send(file))
        assert (counts["users"], counts["written"]) == (size, 0), counts
    hostile = Customer("hostile", admin)
    for name, file, query in hostile_files():
        status, answer = measure(f"hostile.{name}", neighbour,
                                 lambda: hostile.preview(file, **query))
        assert status == 200, (name, answer["detail"])


if __name__ == "__main__":
    main()
