#!/usr/bin/env -S python3 -B
"""Verifies a domain at an installed host or a container.

    TOKEN=… verify_domain.py PORT

Run it in the network namespace of that host, whose resolver must be 127.0.0.1:PORT.
"""
import os
import sys
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("e2e", "sources")]
from deployed import Customer  # noqa: E402
from dns_server import DnsServer  # noqa: E402
from waiting import wait_until  # noqa: E402

with DnsServer(("127.0.0.1", int(sys.argv[1]))) as dns:
    customer = Customer("domains", 8080, os.environ["TOKEN"])
    path = f"{customer.path}/domains"
    claim = customer.ask("POST", path, {"name": "acme.test"})
    # The other records make the answer too large for UDP, so that TCP is tested too.
    dns.publish(claim["record_name"], claim["record_value"], *(f"{n:0200}" for n in range(10)))
    customer.ask("PATCH", f"{path}/acme.test", {"checking": True})
    wait_until(lambda: not customer.ask("GET", path)[0]["checking"], "the check")
    [claim] = customer.ask("GET", path)
    assert claim["verified"], claim
