#!/usr/bin/python3 -B
# test: clients/one_page_takes_express_to_a_live_customer needs=clients express
# test: clients/one_page_takes_django_to_a_live_customer needs=clients django
"""Runs the code and the commands of a guide for `Members`, on PostgreSQL.
The cases follow one customer, so their order matters."""
import json
import os
import re
import shutil
import socket
import subprocess
import sys
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from harness import cases_of, passes, report
from packages import install
from postgres import postgres, query
from scim import FRONT, same, wait_until
from vendor import ask
from webhooks import ROOT

KIND = sys.argv[1]
PORT = FRONT + 50
PAGE = Path(ROOT, f"docs/guides/{KIND}.md").read_text()
BLOCKS = re.findall(r"```\w+\n\S+ (\S+)\n(.*?)```", PAGE, re.S)
COMMANDS = re.findall(r"(?:^    .*\n)+", re.sub(r"```.*?```", "", PAGE, flags=re.S), re.M)
_, PREPARE, *MIGRATE, ASSIGN, GO_LIVE, LEAVE = COMMANDS
HOSTS = Path(ROOT, "tests/clients/one_page")
DJANGO_MODELS = """
from django.contrib.auth.base_user import AbstractBaseUser
from django.db import models
class Invited(models.Model):
    org = models.SlugField()
    email = models.EmailField()
"""
# The cases use the names of the Express guide's tables.
DJANGO_VIEWS = """
    ALTER TABLE shop_login ALTER password SET DEFAULT '';
    CREATE VIEW logins AS SELECT * FROM shop_login;
    CREATE VIEW memberships AS SELECT org, login_id AS login, role FROM shop_membership;
    CREATE VIEW domains AS SELECT domain, org FROM shop_domain"""


def _type(commands: str) -> None:
    """Runs commands as in one terminal, which keeps its variables and functions."""
    commands = re.sub(r":[38]000\b", f":{PORT}", commands).replace(":8080", f":{FRONT}")
    script = f"{{ {commands.replace('../rollcall', str(ROOT))}\n}} >/dev/null; env -0"
    variables = subprocess.check_output(["bash", "-aec", script], text=True)
    os.environ.update(line.split("=", 1) for line in variables.split("\0") if line)


def _write(before: dict[str, str], after: dict[str, str]) -> None:
    for name, text in [*before.items(), *BLOCKS, *after.items()]:
        Path(name).parent.mkdir(exist_ok=True)
        with open(name, "a") as file:
            print(text, file=file)


def _deploy_express() -> list[str]:
    shutil.copy(HOSTS / "host.js", ".")
    _write({"db.js": "import pg from 'pg'; export const pool = new pg.Pool();",
            "server.js": "import { app, requireOwner } from './host.js';"},
           {"server.js": f"app.listen({PORT}, '127.0.0.1');",
            "schema.sql": re.findall(r"`(CREATE TABLE invited .*?)`", PAGE)[0]})
    return ["node", "server.js"]


def _deploy_django() -> list[str]:
    shutil.copy(HOSTS / "manage.py", ".")
    _write({"shop/__init__.py": "", "shop/models.py": DJANGO_MODELS,
            "urls.py": "from __main__ import owned_org, path, urlpatterns"}, {})
    _type(". venv/bin/activate; python manage.py migrate --run-syncdb")
    _type(*MIGRATE)
    query(DJANGO_VIEWS)
    return ["python", "manage.py", "runserver", "--noreload", f"127.0.0.1:{PORT}"]


class _NotYetRunning(BaseHTTPRequestHandler):
    """Pauses the endpoint. That stands for the backoff while the reader writes the application."""

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.wfile.write(b"HTTP/1.0 410 Gone\r\n\r\n")


def _is_listening() -> bool:
    assert server.poll() is None
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", PORT)) == 0


def _request(method: str, path: str, form: str | None = None) -> Any:
    """Returns the target of a redirect, or else the JSON."""
    with closing(HTTPConnection("127.0.0.1", PORT, timeout=120)) as link:
        link.request(method, path, form, {"Content-Type": "application/x-www-form-urlencoded"})
        answer = link.getresponse()
        body = answer.read()
        assert answer.status < 400, body[:1000]
        return answer.getheader("Location") or json.loads(body)


def _login(email: str, verified: bool = True, **roles: str) -> int:
    sql = "INSERT INTO logins (email, name, verified) VALUES (%s, 'Old', %s) RETURNING id"
    [login] = query(sql, email, verified)
    for org, role in roles.items():
        query("INSERT INTO memberships VALUES (%s, %s, %s)", org, login, role)
    return login


def _members() -> dict[str, str]:
    """Awaits the webhooks, and returns Maple's roles by email. No callback may have failed."""
    [endpoint] = ask(200, "GET", "/webhooks")
    wait_until(lambda: ask(200, "GET", f"/webhooks/{endpoint['id']}")["waiting"] == 0)
    same(Path("errors").read_text(), "")
    return _roles()


def _roles() -> dict[str, str]:
    return dict(query("SELECT ARRAY[email, role] FROM memberships JOIN logins ON id = login "
                      "WHERE org = 'maple'"))


def the_reader_writes_at_most_60_lines() -> None:
    """The first block shows the tables that the reader already has."""
    lines = [line.strip() for _, code in BLOCKS[1:] for line in code.splitlines()]
    written = [line for line in lines if line and not line.startswith(("#", "//"))]
    assert len(written) <= 60, len(written)


def the_commands_take_a_customer_live() -> None:
    query("INSERT INTO domains VALUES ('maple.example', 'maple'), ('oak.example', 'oak')")
    _login("owner@maple.example", maple="owner")
    _login("bob@maple.example", maple="admin")
    _login("forgotten@maple.example", maple="member")
    _login("unverified@maple.example", verified=False, maple="member")
    before = _roles()
    assert "/setup/#" in _request("POST", "/orgs/maple/provisioning", "provider=okta")
    same(ask(200, "GET", "/directories/maple")["display_name"], "Maple Ltd")
    wait_until(lambda: ask(200, "GET", "/webhooks")[0]["paused"])
    _type(ASSIGN + "okta join bob bob@maple.example")
    same(_members(), before)

    _type(GO_LIVE)
    staying = {"owner@maple.example": "owner", "bob@maple.example": "member",
               "unverified@maple.example": "member"}
    same(_members(), staying | {"ann@maple.example": "admin"})
    same(_request("GET", "/orgs/maple/provisioning")["state"], "live")
    _type(LEAVE)
    same(_members(), staying)


def only_verified_logins_in_proved_domains_are_joined() -> None:
    before = _members()
    _login("victim@oak.example", oak="owner")
    _login("squatter@maple.example", verified=False)
    _login("shared@maple.example", oak="member")
    _type("okta join victim victim@oak.example; okta join squatter squatter@maple.example;"
          "okta join guest guest@notmaple.example; okta join shared Shared@Maple.example")
    same(_members(), before | {"shared@maple.example": "member"})


def waiting_people_are_invited_once() -> None:
    _type("okta join gone gone@maple.example")
    assert "gone@maple.example" in _members()
    query("DELETE FROM memberships USING logins WHERE id = login AND email LIKE 'gone@%'")
    _type("okta join new-ann ann@maple.example; okta leave squatter")
    _request("POST", "/timer")
    assert not {"ann@maple.example", "gone@maple.example"} & set(_members())
    same(sorted(_request("POST", "/invite")["sent"]),
         ["guest@notmaple.example", "victim@oak.example"])

    _type("okta leave victim")
    _members()
    same(_request("POST", "/invite"), {"sent": [], "due": ["guest@notmaple.example"]})
    _login("guest@notmaple.example", maple="admin")
    _request("POST", "/timer")
    same(_members()["guest@notmaple.example"], "member")


def a_provider_renames_only_logins_that_are_its_own() -> None:
    _login("taken@maple.example")
    before = _members()
    _type("okta join owner owner@maple.example")
    same(_members(), before)
    for person, email in [("owner", "a@maple.example"), ("shared", "b@maple.example"),
                          ("guest", "c@maple.example"), ("bob", "bob@oak.example"),
                          ("bob", "taken@maple.example")]:
        _type(f"okta rename {person} {email}")
        same(_members(), before)
    _type("okta rename bob Robert@maple.example")
    same(sorted(_members().keys() ^ before.keys()), ["bob@maple.example", "robert@maple.example"])


def a_leaver_stays_a_member_of_another_customer() -> None:
    _type("okta leave shared; okta leave owner")
    assert not {"shared@maple.example", "owner@maple.example"} & set(_members())
    same(query("SELECT count(*) FROM memberships WHERE org = 'oak'"), [2])


with TemporaryDirectory() as folder, postgres(), ExitStack() as stack:
    os.chdir(folder)
    install("python" if KIND == "django" else "typescript", "new")
    os.chdir("new")
    os.environ["PYTHONPATH"] = ""
    with HTTPServer(("127.0.0.1", PORT), _NotYetRunning) as placeholder:
        _type(PREPARE)
        placeholder.handle_request()
    command = _deploy_django() if KIND == "django" else _deploy_express()
    errors = stack.enter_context(open("errors", "w"))
    stack.callback(lambda: print(Path("errors").read_text(), end=""))
    server = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=errors)
    stack.enter_context(server)
    stack.callback(server.kill)
    wait_until(_is_listening)
    report([passes(case, list) for case in cases_of(globals())])
