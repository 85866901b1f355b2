"""The application of the guide for `admit`, in several processes on PostgreSQL."""
import itertools
import json
import os
import re
import subprocess
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, chdir, closing, contextmanager
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from packages import LANGUAGES, admit_guide, install, tree_of
from postgres import postgres, query
from scim import FRONT, patch_body, same
from vendor import ask, bearer
from webhooks import Endpoint

BIRCH = "/directories/birch"
ANN, BOB, KIM = 1, 2, 3
HOSTS = {"django": "django_host.py", "express": "express_host.js"}
# The library that creates the tables and connects the customer, those of the servers, and
# the one that migrates and connects again near the end. So `upgraded` serves from the released
# tables without a migration, and in `mixed` each library reads the other's rows.
PLANS = {
    "guide": ("installed", ["installed"] * 4, "installed"),
    "upgraded": ("old", ["new"], "new"),
    "mixed": ("new", ["old", "new"], "old"),
    "record": ("old", ["old"], "old"),
}


class Sql(NamedTuple):
    """The names of an application's tables, and the beginning of the query for a team."""
    accounts: str
    teams: str
    notices: str
    memberships: str
    team_members: str


SQL = {
    "django": Sql("shop_member", "shop_team", "shop_notice",
                  "shop_member_teams (member_id, team_id)",
                  "SELECT member_id FROM shop_member_teams WHERE team_id"),
    "express": Sql("accounts", "teams", "notices", "team_members",
                   "SELECT account FROM team_members WHERE team"),
}


class _Balancer(BaseHTTPRequestHandler):
    """Gives each webhook to two processes at once, as when a repeat overlaps a slow request."""

    def do_POST(self):
        app = self.server.app
        body = self.rfile.read(int(self.headers["Content-Length"]))
        signature = {name: value for name, value in self.headers.items() if "webhook-" in name}
        with ThreadPoolExecutor(2) as pool:
            statuses = set(pool.map(lambda _: app.post("/webhook", body, signature)[0], range(2)))
        app.statuses |= statuses
        self.wfile.write(b"HTTP/1.0 %d X\r\n\r\n" % max(statuses))


class Application:
    """With a release, the application's code and the library `old` are that release's."""

    def __init__(self, framework: str, plan: str, release: str | None) -> None:
        self.framework = framework
        self.release = release
        self.language = LANGUAGES[framework]
        self.host = HOSTS[framework]
        self.sql = SQL[framework]
        self.first_office, self.servers, self.last_office = PLANS[plan]
        tree = tree_of(release)
        self.guide = admit_guide(framework.title(), tree)
        self.files = dict(re.findall(r"```\w+\n\S+ (\S+)\n(.*?)```", self.guide, re.S))
        self.files[self.host] = (tree / "tests/clients" / self.host).read_text()
        self.ports: list[int] = []
        self.turns = itertools.count()
        #: The statuses with which the processes have answered webhooks.
        self.statuses: set[int] = set()

    def start(self, cleanup: ExitStack) -> None:
        libraries = {self.first_office, *self.servers, self.last_office}
        self.commands = {library: self.deploy(library) for library in libraries}
        balancer = cleanup.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), _Balancer))
        balancer.app = self
        self.endpoint = Endpoint(f"http://127.0.0.1:{balancer.server_port}/", None,
                                 sync=True, batch=100, paused=True)
        older = "ann@b.example", "bob@b.example", "kim@agency.example"
        self.office(self.first_office, "prepare", *older)
        ask(201, "POST", "/roles", {"name": "editor"})
        self.connect(self.first_office)
        for library in self.servers:
            process = cleanup.enter_context(subprocess.Popen(
                [*self.commands[library], "serve"], cwd=library, env=self.environment("read"),
                stdout=subprocess.PIPE))
            cleanup.callback(process.kill)
            self.ports.append(int(process.stdout.readline()))
        threading.Thread(target=balancer.serve_forever, args=[0.05], daemon=True).start()
        cleanup.callback(balancer.shutdown)
        self.endpoint.patch(paused=False)

    def post(self, path, body, headers=()):
        """Asks the processes in turn. Returns the status, the cookie and the body."""
        port = self.ports[next(self.turns) % len(self.ports)]
        with closing(HTTPConnection("127.0.0.1", port, timeout=120)) as link:
            link.request("POST", path, body if isinstance(body, bytes) else json.dumps(body),
                         {"Content-Type": "application/json", **dict(headers)})
            answer = link.getresponse()
            return answer.status, answer.getheader("Set-Cookie", "").split(";")[0], answer.read()

    def enter(self, path, *body):
        """Returns the session, or None after a refusal."""
        status, cookie, text = self.post(path, body)
        assert status in (303, 403), (status, text[:500])
        return cookie if status == 303 else None

    def sign_in(self, name, key=None):
        claims = {"iss": "https://id.birch.example", "sub": key or f"k-{name}",
                  "email": f"{name}@b.example"}
        return self.enter("/sign_in", "birch", claims)

    def me(self, session):
        assert session, "The person was refused."
        return json.loads(self.post("/me", [], {"Cookie": session})[2])

    def request(self, path, *body):
        status, _, text = self.post(path, body)
        same(status, 200)
        return json.loads(text or "null")

    def call(self, name, *arguments):
        self.request("/call", name, "birch", *arguments)

    def environment(self, role):
        return os.environ | {"ROLLCALL_URL": f"http://127.0.0.1:{FRONT}", "PYTHONPATH": "",
                             "ROLLCALL_TOKEN": bearer(None, role)["Authorization"].split()[1],
                             "WEBHOOK_SECRET": self.endpoint.secret}

    def deploy(self, library):
        """Puts the application into the library's folder, and returns its command."""
        runner = install(self.language, library, self.release)
        if self.framework == "django":
            Path(library, "shop").mkdir()
            Path(library, "shop/__init__.py").touch()
        for name, text in self.files.items():
            Path(library, name).write_text(text)
        return [runner, self.host]

    def office(self, library, *words):
        return subprocess.check_output([*self.commands[library], *words], cwd=library,
                                       env=self.environment("support"), text=True)

    def connect(self, library):
        assert re.match(r"\{\}\nhttp.*/setup/#", self.office(library, "connect"))
        self.provider = bearer(None, "write", directory="birch")

    def assign(self, name, key=None):
        body = {"userName": f"{name}@b.example", "externalId": key or f"k-{name}"}
        users = f"{BIRCH}/scim/v2/Users"
        return f"{users}/" + ask(201, "POST", users, body, self.provider)["id"]

    def dismiss(self, user):
        ask(200, "PATCH", user, patch_body(("replace", "active", False)), self.provider)

    def push_group(self, name, key, *members):
        body = {"displayName": name, "externalId": key,
                "members": [{"value": member.split("/")[-1]} for member in members]}
        groups = f"{BIRCH}/scim/v2/Groups"
        return f"{groups}/" + ask(201, "POST", groups, body, self.provider)["id"]

    def accounts(self, name):
        """Awaits the webhooks, and returns the ids of the accounts with this person's email."""
        self.endpoint.drain()
        return query(f"SELECT id FROM {self.sql.accounts} WHERE email = %s", f"{name}@b.example")

    def team(self, name):
        """Awaits the webhooks, and returns the accounts of an open team, or None."""
        self.endpoint.drain()
        sql = f"SELECT id FROM {self.sql.teams} WHERE name = %s AND group_id IS NOT NULL"
        ids = query(sql, name)
        return sorted(query(f"{self.sql.team_members} = %s", *ids)) if ids else None


@contextmanager
def running(framework: str, plan: str, release: str | None) -> Iterator[Application]:
    with TemporaryDirectory() as folder, chdir(folder), postgres(), ExitStack() as cleanup:
        app = Application(framework, plan, release)
        app.start(cleanup)
        yield app
