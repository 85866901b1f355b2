"""A real resolver on loopback: Unbound, with its own copy of a root zone. It asks nobody else.

    with DnsServer() as dns:
        dns.publish(claim["record_name"], claim["record_value"])

Names below SILENT get no answer, and those below BROKEN get SERVFAIL.
"""
import os
import re
import shutil
import signal
import socket
import subprocess
import threading
from pathlib import Path
from tempfile import mkdtemp

from waiting import wait_until

SILENT = "silent.test"
BROKEN = "broken.test"
SERIAL_QUERY = b"\0\1\1\0\0\1\0\0\0\0\0\0\6serial\0\0\x10\0\1"
CONFIGURATION = """server:
    interface: {host}@{port}
    access-control: 0.0.0.0/0 allow
    do-not-query-address: 0.0.0.0/0
    do-ip6: no
    so-reuseport: no
    username: ""
    chroot: ""
    pidfile: ""
    directory: "{folder}"
    use-syslog: no
    log-queries: yes
    module-config: "iterator"
    qname-minimisation: no
    local-zone: "test." nodefault
    local-zone: "{silent}." deny
auth-zone:
    name: "."
    zonefile: "zone"
    for-downstream: no
forward-zone:
    name: "{broken}."
    forward-addr: {host}@{port}  # do-not-query-address forbids this.
"""


def address_of_tests() -> tuple[str, int]:
    """Returns the address that the clusters of this process ask."""
    host, port = os.environ["ROLLCALL_DNS_SERVERS"].split(":")
    return host, int(port)


class DnsServer:
    """Each change is visible when its method returns. Threads may share a server."""

    def __init__(self, address: tuple[str, int] | None = None) -> None:
        self.address = address or address_of_tests()
        self._records: dict[str, tuple[str, ...]] = {}
        self._serial = 0
        self._lock = threading.Lock()

    def __enter__(self) -> "DnsServer":
        self._folder = Path(mkdtemp(prefix="rollcall-dns-"))
        host, port = self.address
        (self._folder / "conf").write_text(CONFIGURATION.format(
            host=host, port=port, folder=self._folder, silent=SILENT, broken=BROKEN))
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
        shutil.rmtree(self._folder)

    def start(self) -> None:
        self._write_zone()
        program = shutil.which("unbound") or "/usr/sbin/unbound"
        with (self._folder / "log").open("a") as log:
            self._process = subprocess.Popen([program, "-d", "-c", f"{self._folder}/conf"],
                                             stdout=log, stderr=log)
        wait_until(self._is_current, "Unbound to start")

    def stop(self) -> None:
        self._process.kill()
        self._process.wait()

    def publish(self, name: str, *values: str) -> None:
        """Gives the name one TXT record for each value. Without values, it removes the name."""
        self.set(name, *(f'TXT "{value}"' for value in values))

    def set(self, name: str, *records: str) -> None:
        """Replaces the name's records. Each is written as in a zone file: `CNAME host.test.`"""
        with self._lock:
            self._records[name] = records
            self._write_zone()
            self._process.send_signal(signal.SIGHUP)
            wait_until(self._is_current, "Unbound to read its zone")

    def queries(self, suffix: str = "") -> list[str]:
        """Returns the name of each query so far, if it ends with the suffix."""
        names = re.findall(r"info: \S+ (\S+)\. TXT IN$", self._log(), re.M)
        return [name for name in names if name != "serial" and name.endswith(suffix)]

    def _log(self) -> str:
        return (self._folder / "log").read_text()

    def _write_zone(self) -> None:
        """The long TTL exposes a client's cache. Unbound drops its own when it reloads."""
        self._serial += 1
        lines = ["$TTL 3600", f". SOA ns. admin. {self._serial} 3600 3600 86400 3600", ". NS ns.",
                 f'serial. TXT "<{self._serial}>"']
        for name, records in self._records.items():
            lines += [f"{name}. {record}" for record in records]
        (self._folder / "zone").write_text("\n".join(lines) + "\n")

    def _is_current(self) -> bool:
        assert self._process.poll() is None, self._log()
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(0.1)
            client.sendto(SERIAL_QUERY, self.address)
            try:
                return b"<%d>" % self._serial in client.recv(512)
            except TimeoutError:
                return False
