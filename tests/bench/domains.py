"""Times a leaver's webhook at two clusters in turn, from the request until its arrival.

One cluster has 1,000 unverified claims, whose lookups hang during the whole measurement.
"""
import os
import signal
import sys
import time
from pathlib import Path
from statistics import median, quantiles
from typing import Any

sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("e2e", "support")]
import local_stack  # noqa: E402

signal.signal(signal.SIGTERM, signal.default_int_handler)  # This lets the clusters be stopped.
local_stack.reserve()  # The modules below read the ports when they are imported.

from dns_server import SILENT, DnsServer  # noqa: E402
from vendor import ask  # noqa: E402
from waiting import wait_until  # noqa: E402
from webhooks import Receiver  # noqa: E402

ROUNDS = 2  # The sender would pace a third request for each claim, so few lookups would hang.
CUSTOMERS = [f"customer-{number}" for number in range(10)]
NAMES = [f"{number}.{SILENT}" for number in range(100)]


class Side:
    def __init__(self, port: str) -> None:
        self.port = int(port)
        self.receiver = Receiver()
        self.times_ms: list[float] = []
        for name in CUSTOMERS:
            self.create("/directories", name=name)
        self.create("/webhooks", url=self.receiver.url, types=["user.deactivated"])

    def create(self, path: str, **body: Any) -> Any:
        return ask(201, "POST", path, body, port=self.port)

    def time_a_leaver(self) -> None:
        path, count = f"/directories/{CUSTOMERS[0]}/users", len(self.times_ms)
        user = self.create(path, name="Leaver", email=f"{count}@example.com")
        began = time.monotonic()
        ask(200, "PATCH", f"{path}/{user['id']}", {"active": False}, port=self.port)
        self.times_ms.append(1000 * (self.receiver.got(count + 1)[count].time - began))


def compare(dns: DnsServer) -> None:
    loaded, quiet = Side(os.environ["P"]), Side(os.environ["SECOND_PORT"])
    lists = [f"/directories/{customer}/domains" for customer in CUSTOMERS]
    claims = [(path, name) for name in NAMES for path in lists]
    for path, name in claims:
        loaded.create(path, name=name)
    for _ in range(ROUNDS):
        for path, name in claims:
            ask(200, "PATCH", f"{path}/{name}", {"checking": True})
        wait_until(dns.queries)
        while any(claim["checking"] for claim in ask(200, "GET", lists[-1])):
            for side in [loaded, quiet, quiet, loaded] * 5:
                side.time_a_leaver()

    print(f"{len(dns.queries()):,} unanswered queries, load {os.getloadavg()[0]:.1f}")
    for title, side in ("with claims", loaded), ("without", quiet):
        print(f"{title}: {len(side.times_ms):,} leavers, median {median(side.times_ms):.2f} ms, "
              f"p99 {quantiles(side.times_ms, n=100)[-1]:.1f} ms")


try:
    with DnsServer() as server, local_stack.running(second=True):
        compare(server)
finally:
    local_stack.release()
