"""The application of a guide for `Members`, on PostgreSQL."""
import json
import os
import re
import shutil
import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, chdir, closing, contextmanager
from http.client import HTTPConnection, HTTPResponse
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from urllib.parse import urlencode

from packages import LANGUAGES, ROOT, install, tree_of
from postgres import postgres, query
from scim import FRONT, same
from vendor import ask
from waiting import wait_until

PORT = FRONT + 50
CSRF_SECRET = "x" * 32
WEBHOOKS_SECTION = re.compile(r"^## Make changes immediate with webhooks\n.*?(?=^## )", re.M | re.S)
SERVE = {
    "django": ["venv/bin/python", "manage.py", "runserver", "--noreload", str(PORT)],
    "express": ["node", "server.js"],
}
DJANGO_MODELS = """
from django.contrib.auth.base_user import AbstractBaseUser
from django.db import models
class Invited(models.Model):
    org = models.SlugField()
    email = models.EmailField()
"""
# This route answers as the Express guide's does.
DJANGO_STATUS = """
from dataclasses import asdict
from django.http import JsonResponse
def show_status(request, org):
    return JsonResponse(asdict(members.status(connection, org)))
urlpatterns += [path("status/<org>", show_status)]
"""
# The cases use the names of the Express guide's tables.
DJANGO_VIEWS = """
    ALTER TABLE shop_login ALTER password SET DEFAULT '';
    CREATE VIEW logins AS SELECT * FROM shop_login;
    CREATE VIEW memberships AS SELECT org, login_id AS login, role FROM shop_membership"""
DJANGO_STAFF = "ALTER TABLE shop_login ALTER is_staff SET DEFAULT false"


def _commands_of(page: str) -> list[str]:
    prose = re.sub(r"```.*?```", "", page, flags=re.S)
    return re.findall(r"(?:^    .*\n)+", prose, re.M)


class Guide:
    """The page of a framework, in a release or in the checkout.

    Without `has_webhooks`, the reader has skipped their section.
    """

    def __init__(self, framework: str, release: str | None, has_webhooks: bool = True) -> None:
        self.framework = framework
        self.release = release
        self.has_webhooks = has_webhooks
        self.language = LANGUAGES[framework]
        self.hosts = tree_of(release) / "tests/clients/one_page"
        guides = tree_of(release) / "docs/guides"
        self.page = (guides / f"{framework}.md").read_text()
        self.install, *commands = _commands_of(self.page)
        shared = _commands_of((guides / "provisioning.md").read_text())
        self.prepare, self.assign, self.go_live, self.leave = shared
        [self.endpoint] = [one for one in commands if "POST /webhooks" in one]
        self.migrate = [one for one in commands if one != self.endpoint]
        read = self.page if has_webhooks else WEBHOOKS_SECTION.sub("", self.page)
        self.blocks = self.blocks_of(read)

    def blocks_of(self, text: str) -> list[tuple[str, str]]:
        """Returns the name of the file and the code of each block."""
        fences = "python" if self.framework == "django" else "js|sql"
        return re.findall(rf"```(?:{fences})\n\S+ (\S+)\n(.*?)```", text, re.S)


def shell(commands: str) -> None:
    """Runs commands as in one terminal, which keeps its variables and functions."""
    commands = re.sub(r":[38]000\b", f":{PORT}", commands).replace(":8080", f":{FRONT}")
    script = f"{{ {commands.replace('../rollcall', str(ROOT))}\n}} >/dev/null; env -0"
    variables = subprocess.check_output(["bash", "-aec", script], text=True)
    os.environ.update(line.split("=", 1) for line in variables.split("\0") if line)


def _write(guide: Guide, before: dict[str, str], after: dict[str, str]) -> None:
    _append([*before.items(), *guide.blocks, *after.items()])


def _append(blocks: list[tuple[str, str]]) -> None:
    for name, text in blocks:
        Path(name).parent.mkdir(exist_ok=True)
        with open(name, "a") as file:
            print(text, file=file)


def _deploy_express(guide: Guide, creates_tables: bool) -> None:
    shutil.copy(guide.hosts / "host.js", ".")
    _write(guide,
           {"db.js": "import pg from 'pg'; export const pool = new pg.Pool();",
            "server.js": "import { app, requireOwner } from './host.js';"},
           {"server.js": f"app.listen({PORT}, '127.0.0.1');",
            "schema.sql": re.findall(r"`(CREATE TABLE invited .*?)`", guide.page)[0]})
    if creates_tables:
        query(Path("schema.sql").read_text())
    Path("schema.sql").write_text("")  # The host runs this file at each start.


def _deploy_django(guide: Guide, creates_tables: bool) -> None:
    shutil.copy(guide.hosts / "manage.py", ".")
    _write(guide,
           {"shop/__init__.py": "", "shop/models.py": DJANGO_MODELS,
            "form.html": "".join(re.findall(r"`(<form .*?)`", guide.page)),
            "settings.py": "INSTALLED_APPS = ['shop']",
            "urls.py": "from __main__ import owned_org, path, urlpatterns"},
           {"urls.py": DJANGO_STATUS})
    if not creates_tables:
        return
    shell(". venv/bin/activate; python manage.py migrate --run-syncdb")
    shell(*guide.migrate)
    query(DJANGO_VIEWS)
    query(DJANGO_STAFF)


class _NotYetRunning(BaseHTTPRequestHandler):
    """Refuses the first webhook, which comes while the reader still writes the application.

    Its backoff outlasts the test, and must not delay a new customer."""

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.wfile.write(b"HTTP/1.0 404 Not Found\r\nRetry-After: 3600\r\n\r\n")


def _is_listening(server: subprocess.Popen[bytes]) -> bool:
    assert server.poll() is None
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", PORT)) == 0


def send(method: str, path: str, form: str | None = None,
         csrf_header: bool = True) -> tuple[HTTPResponse, bytes]:
    headers = {"Content-Type": "application/x-www-form-urlencoded",
               "Cookie": f"csrftoken={CSRF_SECRET}"}
    if csrf_header:
        headers["X-CSRFToken"] = CSRF_SECRET
    with closing(HTTPConnection("127.0.0.1", PORT, timeout=120)) as link:
        link.request(method, path, form, headers)
        answer = link.getresponse()
        return answer, answer.read()


def request(method: str, path: str, form: str | None = None, csrf_header: bool = True) -> Any:
    """Returns the target of a redirect, or else the JSON."""
    answer, body = send(method, path, form, csrf_header)
    assert answer.status < 400, body[:1000]
    return answer.getheader("Location") or json.loads(body)


def connect(guide: Guide, org: str) -> str:
    """Returns the setup link. Django's guide has a form, and only its fields are sent."""
    path = f"/orgs/{org}/provisioning"
    if guide.framework != "django":
        return request("POST", path)
    fields = re.findall(r'name="(.*?)" value="(.*?)"', request("GET", path)["form"])
    return request("POST", path, urlencode(fields), csrf_header=False)


def status(guide: Guide, org: str) -> Any:
    path = f"/status/{org}" if guide.framework == "django" else f"/orgs/{org}/provisioning"
    return request("GET", path)


def add_login(email: str | None, verified: bool = True, **roles: str) -> int:
    sql = "INSERT INTO logins (email, name, verified) VALUES (%s, 'Old', %s) RETURNING id"
    [login] = query(sql, email, verified)
    for org, role in roles.items():
        query("INSERT INTO memberships VALUES (%s, %s, %s)", org, login, role)
    return login


def members(org: str = "maple") -> dict[str, str]:
    """Returns the roles by email, after the webhooks, or else a run of the job.

    No method of the store may have failed.
    """
    if endpoints := ask(200, "GET", "/webhooks"):
        wait_until(lambda: ask(200, "GET", f"/webhooks/{endpoints[0]['id']}")["waiting"] == 0)
    else:
        request("POST", "/timer")
    # Only the customer of the guide's trial is sure to have an owner.
    no_owner = r'(?m)^Rollcall: (?!maple:)\S+: `members` returns nobody with the role "owner".*\n'
    same(re.sub(no_owner, "", Path("errors").read_text()), "")
    return roles(org)


def roles(org: str = "maple") -> dict[str, str]:
    return dict(query("SELECT ARRAY[email, role] FROM memberships JOIN logins ON id = login "
                      "WHERE org = %s", org))


def _deploy(guide: Guide, library: str, creates_tables: bool) -> None:
    """Gives the library a folder with the application."""
    install(guide.language, library, guide.release, guide.install)
    write = _deploy_django if guide.framework == "django" else _deploy_express
    with chdir(library):
        write(guide, creates_tables)


def _create_endpoint(guide: Guide) -> None:
    with HTTPServer(("127.0.0.1", PORT), _NotYetRunning) as placeholder:
        shell(guide.endpoint)
        placeholder.handle_request()


def add_webhooks(guide: Guide, library: str) -> None:
    """Follows the section that the reader has skipped. The application must be stopped."""
    shell(guide.endpoint)
    with chdir(library):
        _append(guide.blocks_of(WEBHOOKS_SECTION.search(guide.page)[0]))


@contextmanager
def deployed(guide: Guide, *libraries: str, **settings: str) -> Iterator[None]:
    """The first library creates the tables. The settings are PostgreSQL's."""
    with TemporaryDirectory() as folder, chdir(folder), postgres(**settings):
        os.environ["PYTHONPATH"] = ""
        os.environ.pop("WEBHOOK_SECRET", None)
        shell(guide.prepare)
        if guide.has_webhooks:
            _create_endpoint(guide)
        for library in libraries:
            _deploy(guide, library, creates_tables=library == libraries[0])
        yield


@contextmanager
def serving(guide: Guide, library: str) -> Iterator[None]:
    with ExitStack() as stack:
        Path("errors").write_text("")
        errors = stack.enter_context(open("errors", "a"))  # A test may empty the file meanwhile.
        stack.callback(lambda: print(Path("errors").read_text(), end=""))
        server = subprocess.Popen(SERVE[guide.framework], cwd=library, stdout=subprocess.DEVNULL,
                                  stderr=errors)
        stack.enter_context(server)
        stack.callback(server.kill)
        wait_until(lambda: _is_listening(server))
        yield
