"""Starts one side of the comparison: PostgreSQL, Rollcall or Polis, and the application."""
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import psycopg2

from client import Client

sys.path += [str(Path(__file__).resolve().parents[2] / folder) for folder in ("e2e", "clients")]
from waiting import wait_until  # noqa: E402

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
CUSTOMER = "birch"
ISSUER = "https://id.birch.example"


def is_free(port: int) -> bool:
    with socket.socket() as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


def free_ports() -> range:
    """Returns five ports. deploy/local takes the first two, and one that is 101 above the first."""
    while True:
        first = random.randrange(26000, 32000)
        ports = range(first, first + 5)
        if all(map(is_free, [*ports, first + 101])):
            return ports


def files_of(tree: Path, guide: str, languages: str) -> dict[str, str]:
    """Returns the first block of code for each file that a guide names."""
    page = (tree / f"docs/guides/{guide}.md").read_text()
    return dict(reversed(re.findall(rf"```(?:{languages})\n\S+ (\S+)\n(.*?)```", page, re.S)))


class Stack:
    """`cleanup` stops everything. `pids` has the topmost processes of each part."""

    def __init__(self, cleanup: ExitStack) -> None:
        self.cleanup = cleanup
        self.processes: list[subprocess.Popen[bytes]] = []
        self.pids: dict[str, list[int]] = {}
        self.front_port, self.node_port, self.polis_port, self.app_port, pg_port = free_ports()
        self.app = Client(self.app_port)
        self.webhook_url = f"http://127.0.0.1:{self.app_port}/webhook"
        # Nothing else is inherited, so no variable can switch on a proxy or Polis's telemetry.
        self.environment = {
            "PATH": os.environ["PATH"],
            "CUSTOMER": CUSTOMER,
            "DO_NOT_TRACK": "1",
            "PGHOST": "127.0.0.1",
            "PGPORT": str(pg_port),
            "PGUSER": "postgres",
            "POLIS_DATABASE": f"postgres://postgres@127.0.0.1:{pg_port}/polis",
            "PYTHONPATH": str(ROOT / "app/clients/python"),
        }
        self.admin = Client(self.node_port)
        self._start_postgres(pg_port)

    def start(self, side: str, batch: int = 100) -> None:
        """Starts Rollcall or Polis, and the application of the guide for `admit`."""
        self.app_folder = self._install_guide(ROOT, "admit")
        self.query((self.app_folder / "schema.sql").read_text())
        self.scim = self._start_polis() if side == "polis" else self._start_rollcall(side, batch)

    def query(self, statement: str, *values: object) -> list[Any]:
        """Runs a statement of the benchmark itself, which is not counted."""
        with self.monitor.cursor() as cursor:
            cursor.execute(statement, values or None)
            return cursor.fetchall() if cursor.description else []

    def poll(self, what: str, holds: Callable[[], object], seconds: float = 300) -> None:
        """The wait is measured, so it has its own pauses, which add at most 1 ms and 2 % to it."""
        def check_or_pause() -> bool:
            if holds():
                return True
            for process in self.processes:
                if process.poll() is not None:
                    raise RuntimeError(f"{process.args} has ended.")
            time.sleep(0.001 + (time.monotonic() - began) / 50)
            return False

        began = time.monotonic()
        wait_until(check_or_pause, what, seconds=seconds, pause_s=0)

    def connect(self, customer: str) -> Client:
        """Connects a customer to Rollcall, takes it live, and returns its SCIM client."""
        options = {"issuer": ISSUER, "provider": "okta", "settings": {"default_role": "editor"}}
        self.app.ask("POST", "/connect", [{"customer": customer, "options": options}])
        self.go_live(customer)
        return self.provider_of(customer)

    def go_live(self, customer: str) -> None:
        self.admin.ask("PATCH", f"/directories/{customer}", {"live": True})
        live = "SELECT 1 FROM rollcall_customers WHERE CAST(data AS jsonb) -> 'live' = 'true'"
        self.poll("going live", lambda: self.query(f"{live} AND name = %s", customer))

    def provider_of(self, customer: str) -> Client:
        request = {"name": customer, "role": "write", "directory": customer}
        token = self.admin.ask("POST", "/tokens", request)["token"]
        return Client(self.node_port, f"/directories/{customer}/scim/v2", token)

    def _install_guide(self, tree: Path, guide: str) -> Path:
        """Returns a folder with a guide's files for Express, their packages and the application."""
        folder = self._folder()
        for name, code in files_of(tree, guide, "js|sql").items():
            (folder / name).write_text(code)
        for file in HERE.glob("*.mjs"):
            shutil.copy(file, folder)
        (folder / "package.json").write_text('{"type":"module"}')
        packages = folder / "node_modules"
        [tarball] = tree.glob("build/clients/*.tgz")
        shutil.unpack_archive(tarball, packages)
        (packages / "package").rename(packages / "rollcall-client")
        for name in ("express", "pg"):
            (packages / name).symlink_to(ROOT / "tests/node_modules" / name)
        return folder

    def _folder(self) -> Path:
        """Unlike /tmp, /var/tmp is on a disk."""
        folder = TemporaryDirectory(prefix="rollcall-felt-", dir="/var/tmp")
        return Path(self.cleanup.enter_context(folder))

    def _serve(self, part: str, command: list[Any], port: int, **options: Any) -> None:
        """Starts a server. "{port}" in the command's last word stands for its port."""
        command = [*command[:-1], command[-1].format(port=port)]
        options |= {"env": self.environment, "stdin": subprocess.DEVNULL}
        process = subprocess.Popen(command, **options)
        self.cleanup.enter_context(process)
        stop = signal.SIGQUIT if part == "database" else signal.SIGTERM
        self.cleanup.callback(process.send_signal, stop)
        self.processes.append(process)
        self.pids.setdefault(part, []).append(process.pid)

        def listens() -> bool:
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        self.poll(f"the {part}", listens)

    def _start_postgres(self, port: int) -> None:
        folder = self._folder()
        programs = max(Path("/usr/lib/postgresql").glob("*/bin/initdb")).parent
        user = "nobody" if os.getuid() == 0 else None  # PostgreSQL refuses to run as root.
        if user:
            shutil.chown(folder, user)
        options = {"user": user, "cwd": folder, "stdout": subprocess.DEVNULL}
        initdb = [programs / "initdb", "-Upostgres", "-Atrust", "-EUTF8", "--no-locale", "-N"]
        subprocess.run([*initdb, folder], check=True, **options)
        command = [programs / "postgres", "-D", folder, "-k", folder, "-h", "127.0.0.1"]
        settings = [
            "--log_min_messages=panic",
            "--shared_preload_libraries=pg_stat_statements",
            "--pg_stat_statements.track_planning=on",
        ]
        self._serve("database", [*command, *settings, "-p{port}"], port, **options)
        self.poll("PostgreSQL", lambda: "ready" in (folder / "postmaster.pid").read_text())
        self.monitor = psycopg2.connect(host="127.0.0.1", port=port, user="postgres")
        self.cleanup.callback(self.monitor.close)
        self.monitor.autocommit = True
        self.query("CREATE EXTENSION pg_stat_statements")
        self.query("SET pg_stat_statements.track = 'none'")

    def _start_polis(self) -> Client:
        self.query("CREATE DATABASE polis")
        self.query((HERE / "with-polis.sql").read_text())
        self.environment["WEBHOOK_SECRET"] = "secret"
        self._serve("server", ["node", HERE / "polis.mjs", "{port}"], self.polis_port)
        command = ["node", self.app_folder / "app.mjs", "./with-polis.mjs", "{port}"]
        self._serve("application", command, self.app_port)
        directory = {
            "name": CUSTOMER,
            "tenant": CUSTOMER,
            "product": "app",
            "type": "okta-scim-v2",
            "webhook_url": self.webhook_url,
            "webhook_secret": self.environment["WEBHOOK_SECRET"],
        }
        scim = Client(self.polis_port).ask("POST", "/directories", directory)["scim"]
        return Client(self.polis_port, scim["path"], scim["secret"])

    def _start_node(self) -> None:
        folder = self._folder()
        # Rollcall looks up claimed domains. It gets a resolver that never answers, and not the
        # machine's, because the benchmarks verify each domain through the API.
        resolver = self.cleanup.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        resolver.bind(("127.0.0.1", 0))
        environment = os.environ | {
            "ROLLCALL_ALLOW_ROOT": "yes",
            "ROLLCALL_DNS_SERVERS": f"127.0.0.1:{resolver.getsockname()[1]}",
        }

        def local(*words: str) -> None:
            command = [ROOT / "deploy/local", *words, "--dir", folder]
            subprocess.run(command, env=environment, stdout=subprocess.DEVNULL, check=True)

        self.cleanup.callback(local, "down")
        local("up", "--nodes", "1", "--port", str(self.front_port))
        self.pids["server"] = [int(file.read_text().split()[0]) for file in folder.rglob("*.pid")]

    def _prepare_rollcall(self, roles: list[str], batch: int) -> None:
        """Starts a node with these roles and a paused endpoint."""
        self._start_node()
        ask = self.admin.ask
        for role in roles:
            ask("POST", "/roles", {"name": role})
        settings = {"url": self.webhook_url, "sync": True, "batch": batch, "paused": True}
        endpoint = ask("POST", "/webhooks", settings)
        self.endpoint = f"/webhooks/{endpoint['id']}"
        self.environment |= {
            "ROLLCALL_URL": f"http://127.0.0.1:{self.node_port}",
            "ROLLCALL_TOKEN": ask("POST", "/tokens", {"name": "app", "role": "support"})["token"],
            "WEBHOOK_SECRET": endpoint["secret"],
        }

    def _start_rollcall(self, language: str, batch: int) -> Client:
        self._prepare_rollcall(["editor"], batch)
        commands = {
            "python": [sys.executable, HERE / "app.py"],
            "typescript": ["node", self.app_folder / "app.mjs", "./with-rollcall.mjs"],
        }
        self._serve("application", [*commands[language], "{port}"], self.app_port)
        self.admin.ask("PATCH", self.endpoint, {"paused": False})
        return self.connect(CUSTOMER)
