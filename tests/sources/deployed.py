#!/usr/bin/env -S python3 -B
"""Copies a person from a source into an installed host or a container.

    TOKEN=… deployed.py google|ldap FOLDER COMMAND…

Run it in the network namespace of that host. It starts the source on loopback, writes the
connector's files to FOLDER, and runs COMMAND, which starts the connector.
"""
import os
import shutil
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

from google_mock import Google
from ldap_servers import Slapd

sys.path.append(str(Path(__file__).resolve().parents[1] / "e2e"))
from waiting import wait_until  # noqa: E402
from web import CLOSE, bearer, send  # noqa: E402

GOOGLE_PORT = 9100


class Customer:
    def __init__(self, name, port, token=None):
        self.port, self.token, self.path = port, token, f"/directories/{name}"
        self.name = name
        self.ask("POST", "/directories", {"name": name, "match": "externalId"})
        self.provider = self.ask(
            "POST", "/tokens", {"name": "provider", "role": "write", "directory": name})["token"]

    def ask(self, method, path, body=None, may_lack=False):
        headers = CLOSE | bearer(self.provider if "/scim/" in path else self.token)
        if method != "GET":
            headers["Idempotency-Key"] = os.urandom(16).hex()

        def attempt():
            with suppress(ConnectionError):
                answer = send(self.port, method, path, body, headers)
                return answer.status < 502 and answer
        status, _, value, text = wait_until(attempt, f"an answer to {method} {path}")
        assert status < 300 or (may_lack and status == 404), f"{method} {path}: {status} {text}"
        return value

    def source(self):
        return self.ask("GET", self.path + "/source", may_lack=True)

    def reaches(self, **wanted):
        wait_until(lambda: wanted.items() <= self.source().items(), wanted, pause_s=0.1)

    def request_run(self):
        self.ask("POST", self.path + "/source/run")

    def settles(self, state="ok"):
        self.reaches(state=state, running=False, requested=False)

    def connect(self, workspace):
        self.ask("PUT", self.path + "/source", {"type": "google", "admin": workspace.admin})
        workspace.prove(self.source()["proof"])
        self.request_run()
        self.settles()

    def has(self, name):
        users = self.ask("GET", self.path + "/scim/v2/Users")["Resources"]
        return name in [user["userName"].split("@")[0] for user in users]


def google(customer, folder, command):
    with Google(folder, GOOGLE_PORT) as mock:
        mock.key_file.chmod(0o644)
        workspace = mock.workspace("acme.example")
        workspace.user("ann")
        subprocess.run(command, check=True)
        customer.reaches(google=True)
        customer.connect(workspace)


def ldap(customer, folder, command):
    """The connector must see FOLDER as /etc/rollcall-connector."""
    with Slapd() as server:
        server.user("ann")
        flags = dict(zip(server.flags()[::2], server.flags()[1::2]))
        shutil.copyfile(flags["--password-file"], folder / "password")
        shutil.copyfile(flags["--ca"], folder / "ca.pem")
        (folder / "token").write_text(customer.provider + "\n")
        settings = {"ROLLCALL_LDAP_URL": flags["--url"], "ROLLCALL_LDAP_BASE": flags["--base"],
                    "ROLLCALL_LDAP_BIND_DN": flags["--bind-dn"],
                    "ROLLCALL_LDAP_CA": "/etc/rollcall-connector/ca.pem",
                    "ROLLCALL_LDAP_TO": f"http://127.0.0.1:{customer.port}{customer.path}/scim/v2"}
        with (folder / "ldap.conf").open("a") as file:
            file.writelines(f"{name}='{value}'\n" for name, value in settings.items())
        subprocess.run(command, check=True, env=os.environ | settings)
        wait_until(lambda: customer.source().get("last_success"), "a successful run")


if __name__ == "__main__":
    os.umask(0o022)
    served = Customer(sys.argv[1], 8080, os.environ["TOKEN"])
    {"google": google, "ldap": ldap}[served.name](served, Path(sys.argv[2]), sys.argv[3:])
    assert served.has("ann")
