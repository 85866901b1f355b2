"""Starts applications with `Members`, on this tree's library or on the last release's."""
import shutil
import signal
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path
from typing import Any, NamedTuple

from client import Client
from stack import ROOT, Stack, files_of, free_ports

RELEASE = (ROOT / "tests/upgrade/releases").read_text().splitlines()[-1].split()[0]
RELEASE_TREE = ROOT / "build/upgrade" / RELEASE
KINDS = {"typescript": "TypeScript", "python": "Python", "django": "Django"}
POOL = "import pg from 'pg'; export const pool = new pg.Pool();"
DJANGO_IMPORTS = """
from django.contrib.auth.base_user import AbstractBaseUser
from django.db import models
"""
# The benchmarks use the names of the Express guide's tables.
DJANGO_VIEWS = """
    ALTER TABLE shop_login ALTER password SET DEFAULT '';
    CREATE VIEW logins AS SELECT * FROM shop_login;
    CREATE VIEW memberships AS SELECT org, login_id AS login, role FROM shop_membership"""


class Side(NamedTuple):
    kind: str
    is_released: bool

    @property
    def tree(self) -> Path:
        return RELEASE_TREE if self.is_released else ROOT

    def __str__(self) -> str:
        return KINDS[self.kind] + (f" {RELEASE}" if self.is_released else "")


def prepare() -> None:
    """Packs the released libraries once."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # The servers stop then, too.
    if not any(ROOT.glob("build/clients/*.tgz")):
        sys.exit("The libraries are not packed; run make clients.")
    subprocess.run([ROOT / "tests/upgrade/build", "--libraries"], check=True)
    if not any(RELEASE_TREE.glob("build/clients/*.tgz")):
        subprocess.run([RELEASE_TREE / "deploy/packages", "clients"], check=True)
        command = ["app/clients/pack", ROOT / "deploy/examples/app/node_modules", "build/clients"]
        subprocess.run(command, cwd=RELEASE_TREE, stdout=subprocess.DEVNULL, check=True)


class MembersStack(Stack):
    """The application of `side` gets the webhooks.

    Both releases use the tables of today's Express guide, whose code needs further columns.
    """

    def __init__(self, cleanup: ExitStack, side: Side) -> None:
        super().__init__(cleanup)
        del self.environment["PYTHONPATH"]
        self.side = side
        self._prepare_rollcall(["admin", "member"], batch=100)
        if side.kind != "django":
            self.query(files_of(ROOT, "express", "sql")["schema.sql"])
        self.app_folder = self._start_application(side, self.app_port)
        self.admin.ask("PATCH", self.endpoint, {"paused": False})

    def add_application(self, side: Side) -> Client:
        """Starts a further application on the same tables."""
        port = free_ports()[0]
        self._start_application(side, port)
        return Client(port)

    def rehearse(self, customer: str) -> Client:
        """Connects a customer, and returns its SCIM client."""
        domain, path = f"{customer}.example", f"/directories/{customer}/domains"
        self.app.ask("POST", "/connect", [customer])
        self.admin.ask("POST", path, {"name": domain})
        self.admin.ask("PATCH", f"{path}/{domain}", {"verified": True})
        self.app.ask("POST", "/catchUp", [customer])
        return self.provider_of(customer)

    def await_webhooks(self) -> None:
        self.poll("webhooks", lambda: self.admin.ask("GET", self.endpoint)["waiting"] == 0)

    def _start_application(self, side: Side, port: int) -> Path:
        if side.kind == "typescript":
            folder = self._install_guide(side.tree, "express")
            (folder / "db.js").write_text(POOL)
            command = ["node", "app.mjs", "./with-members.mjs", "{port}"]
        else:
            folder = self._install_python(side)
            module = "with_django" if side.kind == "django" else "with_psycopg"
            command = [sys.executable, "-m", "gunicorn", module, "--log-level=warning"]
            command.append("--no-control-socket")
            if side.kind == "python":  # Its timer runs in a request.
                command.append("--timeout=0")
            command.append("--bind=127.0.0.1:{port}")
        self._serve("application", command, port, cwd=folder)
        return folder

    def _install_python(self, side: Side) -> Path:
        folder = self._folder()
        [wheel] = side.tree.glob("build/clients/*.whl")
        shutil.unpack_archive(wheel, folder, "zip")
        shutil.copytree(ROOT / "tests/bench/felt/wsgi", folder, dirs_exist_ok=True)
        if side.kind == "django":
            self._install_django(folder, files_of(side.tree, "django", "python"))
        return folder

    def _install_django(self, folder: Path, files: dict[str, str]) -> None:
        (folder / "shop").mkdir()
        (folder / "shop/__init__.py").touch()
        (folder / "shop/models.py").write_text(DJANGO_IMPORTS + files["shop/models.py"])
        (folder / "shop/members.py").write_text(files["shop/members.py"])
        for command in manage("migrate", "--run-syncdb", "-v0"), in_shell("migrate"):
            subprocess.run(command, cwd=folder, env=self.environment, check=True)
        self.query(DJANGO_VIEWS)
        if "is_staff" in files["shop/models.py"]:
            self.query("ALTER TABLE shop_login ALTER is_staff SET DEFAULT false")


def manage(*words: str) -> list[Any]:
    return [sys.executable, "with_django.py", *words]


def in_shell(call: str) -> list[Any]:
    """Returns a command that calls `Members`, also in a release without the installed app."""
    imports = "from django.db import connection; from shop.members import members"
    return manage("shell", "-c", f"{imports}; members.{call}(connection)")
