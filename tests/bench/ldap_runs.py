#!/usr/bin/env -S python3 -B
"""ldap_runs.py CONNECTOR URL ROUNDS LARGE SMALL prints the results for ldap.sh."""
import os
import subprocess
import sys
import time
from contextlib import ExitStack

from source_customer import SUFFIX, Customer, first_admin

CONNECTOR, URL, ROUNDS, *SIZES = sys.argv[1:]


def measure(key, server, command):
    began, peak = time.monotonic(), server.folder / "peak"
    subprocess.run(["time", "-f", "%M", "-o", peak, *command], stdout=subprocess.DEVNULL,
                   env=os.environ | {"LDAPTLS_CACERT": str(server.ca)}, check=True, timeout=3600)
    print(f"ldap.{key}_ms {(time.monotonic() - began) * 1000:.0f}")
    print(f"ldap.{key}_mb {int(peak.read_text()) * 1024 / 1e6:.1f}")


def main(stack):
    admin, cases = first_admin(URL), []
    for name, size in zip(("large", "small"), map(int, SIZES)):
        customer = Customer(URL, name, admin)
        server, run = stack.enter_context(customer.slapd(CONNECTOR, size))
        measure(f"{name}.first", server, run)
        cases.append((name, size, customer, server, run))
    for name, size, customer, server, run in cases * int(ROUNDS):
        measure(f"{name}.run", server, run)
        counts = customer.counts()
        assert (counts["users"], counts["written"]) == (size, 0), counts
        measure(f"{name}.search", server, [
            "ldapsearch", "-x", "-LLL", "-H", server.url, "-D", server.reader, "-b", SUFFIX,
            "-y", server.password_file, "-E", "pr=1000/noprompt",
            "(|(objectClass=inetOrgPerson)(objectClass=groupOfNames))",
            *"entryUUID uid cn givenName sn title mail member".split()])


if __name__ == "__main__":
    with ExitStack() as servers:
        main(servers)
