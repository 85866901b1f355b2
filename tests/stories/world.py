"""One node and one example application, which all stories share."""
import itertools
import json
import os
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import Future
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import urlsplit

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "deploy/examples"), str(ROOT / "tests/fleet"), str(ROOT / "tests/e2e"),
             str(ROOT / "app/clients/python")]
from host import PythonHost  # noqa: E402
from shifted import shift_programs  # noqa: E402
from origins import Google, GoogleOrigin, LdapOrigin, Slapd  # noqa: E402, F401
from provider import PROVIDERS, ProviderError  # noqa: E402, F401
from stack import CTL, reserve_ports  # noqa: E402
from waiting import wait_until  # noqa: E402
from web import CLOSE, bearer, send  # noqa: E402

ROLES = {"Admins": "admin", "Finance": "billing", "Choir": None}  # of each group
LIBRARIES = ("typescript", "python")
PATIENCE_S = 90


class Host:
    """Runs the commands of host.js for several threads at once."""

    def __init__(self, process):
        self.process, self.answers, self.numbers = process, {}, itertools.count()
        self.lock = threading.Lock()
        threading.Thread(target=self.read, daemon=True).start()

    def __call__(self, *command):
        with self.lock:
            number = next(self.numbers)
            answer = self.answers[number] = Future()
            print(json.dumps([number, *command]), file=self.process.stdin, flush=True)
        return answer.result(2 * PATIENCE_S)

    def read(self):
        for number, value in map(json.loads, self.process.stdout):
            self.answers.pop(number).set_result(value)
        with self.lock:
            for answer in self.answers.values():
                answer.set_exception(RuntimeError("host.js has ended"))


class World:
    def __init__(self, port, folder, google=None, slapd=None):
        self.google, self.slapd = google, slapd
        self.url, self.folder, self.admin = f"http://127.0.0.1:{port}", folder, None
        self.admin = self.token("admin")
        self.api("POST", "/roles", {"name": "billing", "display_name": "Billing"})

    def api(self, method, path, body=None, url=None, expected=None, token=None, tolerated=()):
        port = urlsplit(url or self.url).port
        status, headers, value, text = send(port, method, path, body,
                                            CLOSE | bearer(token or self.admin))
        if status == 429 and path.endswith(("/source", "/source/run")):
            time.sleep(int(headers["Retry-After"]))
            return self.api(method, path, body)
        if status in tolerated:
            return value
        assert status == expected if expected else status < 300, f"{method} {path}: {status} {text}"
        return value

    def token(self, role, **members):
        body = {"name": os.urandom(6).hex(), "role": role, **members}
        return self.api("POST", "/tokens", body)["token"]

    def ctl(self, *words):
        done = subprocess.run([CTL, *words, "--socket", f"{self.folder}/node-1/raft.sock"],
                              capture_output=True, text=True)
        assert done.returncode == 0, done.stderr

    def back_up(self):
        self.ctl("backup", f"{self.folder}/backup")

    def restore(self):
        self.deploy("down")
        subprocess.run([CTL, "restore", f"{self.folder}/backup", "--cluster", "second",
                        "--dir", f"{self.folder}/second/node-1/wal"],
                       check=True, capture_output=True)
        self.deploy("up", "--nodes", "1", "--port", str(urlsplit(self.url).port))
        self.api("PATCH", "/webhooks/1", {"paused": False})
        wait_until(lambda: not any(map(self.api("GET", "/webhooks/1").get, ("syncing", "waiting"))),
                   "the end of the sync")

    def restart_later(self, ahead):
        """The application would refuse the signatures of a later time, so webhooks stop."""
        self.api("PATCH", "/webhooks/1", {"paused": True})
        self.deploy("down")
        programs = shift_programs(Path(CTL).resolve().parent, Path(self.folder), ahead)
        self.deploy("up", "--nodes", "1", "--port", str(urlsplit(self.url).port),
                    ROLLCALL_BIN=str(programs))

    def sync(self, directory):
        self.api("POST", "/webhooks/1/sync", {"directory": directory})

    def provider(self, directory, kind, variants=()):
        return PROVIDERS[kind](f"{self.url}/directories/{directory}/scim/v2",
                               self.token("write", directory=directory), variants)

    def map_groups(self, directory, provider):
        for group, role in ROLES.items():
            if role:
                self.api("PUT", f"/directories/{directory}/mappings/{provider.group(group)}",
                         {"roles": [role]})

    def sequence(self, directory):
        return self.app("sequence", directory)

    def await_webhooks(self, directory):
        self.app("awaitWebhooks", directory)

    def delete(self, directory):
        self.api("DELETE", f"/directories/{directory}?confirm={directory}")


@contextmanager
def running_node():
    port, reservation = reserve_ports()
    environment = {"ROLLCALL_ALLOW_ROOT": "yes", "ROLLCALL_BIN": os.path.dirname(CTL),
                   "ROLLCALL_UP_SECONDS": "120", **os.environ}
    with reservation, Slapd() as slapd, Google(slapd.folder) as google, \
            tempfile.TemporaryDirectory(prefix="rollcall-stories-", dir="/tmp") as folder:
        environment |= google.environment

        def cluster():
            return f"{folder}/second" if os.path.exists(f"{folder}/second") else folder

        def deploy(*words, **settings):
            subprocess.run([ROOT / "deploy/local", *words, "--dir", cluster()],
                           env=environment | settings, check=True, stdout=subprocess.DEVNULL)
        try:
            deploy("up", "--nodes", "1", "--port", str(port))
            world = World(port, folder, google, slapd)
            world.deploy = deploy
            yield world
        except Exception:
            subprocess.run(["tail", "raft.log", "app.log", "sender.log", "connector.log"],
                           cwd=f"{cluster()}/node-1/log")
            raise
        finally:
            deploy("down")


@contextmanager
def hosting(script, *options, **settings):
    with subprocess.Popen(["node", script, *options], env=os.environ | settings, text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            yield Host(process)
        finally:
            process.kill()


@contextmanager
def running(*host_options, library="typescript"):
    with running_node() as world:
        if library == "python":
            world.app = PythonHost(world)
            yield world
            return
        with hosting(ROOT / "tests/stories/host.js", *host_options, DATABASE=":memory:",
                     ROLLCALL_URL=world.url, ROLLCALL_TOKEN=world.token("read"),
                     ADMIN_TOKEN=world.admin, SUPPORT_TOKEN=world.token("support")) as world.app:
            yield world
