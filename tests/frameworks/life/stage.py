"""What surrounds an application: Rollcall, PostgreSQL, and a customer's identity provider."""

import base64
import hmac
import json
import os
import socket
import subprocess
import time
from contextlib import ExitStack, chdir
from functools import cached_property
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple

from postgres import postgres
from scim import FRONT, patch_body, refs
from vendor import ask, bearer
from waiting import wait_until
from web import CLOSE, connections, send
from webhooks import Endpoint, reserve_port

CUSTOMER = "birch"


class Person(NamedTuple):
    name: str
    email: str
    key: str  # The `externalId`, and the subject of a sign-in.


def person(name: str) -> Person:
    return Person(name, f"{name}@birch.example", f"k-{name}")


class Customer:
    """Provisions a connected customer by SCIM. Users and groups are named by their ids."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.root = f"/directories/{name}"

    @cached_property
    def token(self) -> dict[str, str]:
        return bearer(None, "write", directory=self.name)

    def scim(self, status: int, method: str, path: str, body: Any = None) -> Any:
        return ask(status, method, f"{self.root}/scim/v2{path}", body, self.token)

    def configure(self, **settings: Any) -> None:
        ask(200, "PATCH", self.root, settings)

    def assign(self, who: Person) -> str:
        body = {"userName": who.email, "externalId": who.key, "displayName": who.name}
        return self.scim(201, "POST", "/Users", body)["id"]

    def set_active(self, user: str, active: bool) -> None:
        self.scim(200, "PATCH", f"/Users/{user}", patch_body(("replace", "active", active)))

    def delete(self, user: str) -> None:
        self.scim(204, "DELETE", f"/Users/{user}")

    def push_group(self, name: str, *users: str) -> str:
        body = {"displayName": name, "externalId": f"k-{name}", "members": refs(*users)}
        return self.scim(201, "POST", "/Groups", body)["id"]


class Stage:
    """Works in a temporary `folder`. `cleanup` ends everything when the test ends."""

    def __init__(self, cleanup: ExitStack, webhook_path: str = "/webhook") -> None:
        self.cleanup = cleanup
        self.folder = Path(cleanup.enter_context(TemporaryDirectory()))
        cleanup.enter_context(chdir(self.folder))
        self.log = cleanup.enter_context(open(self.folder / "servers.log", "ab"))
        cleanup.callback(lambda: print(self.logged()))  # pytest shows this after a failure.
        self.postgres = cleanup.enter_context(postgres())
        self.port = self.free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.webhook_path = webhook_path
        self.customer = Customer(CUSTOMER)
        self.endpoint = Endpoint(self.url + webhook_path, None, sync=True, batch=100, paused=True)
        self.variables = {  # An adapter may add its own. PGHOST and PGUSER are inherited.
            "DATABASE_URL": f"postgresql://postgres@localhost/postgres?host={os.environ['PGHOST']}",
            "PORT": str(self.port),
            "PYTHONPATH": "",
            "ROLLCALL_URL": f"http://127.0.0.1:{FRONT}",
            "WEBHOOK_SECRET": self.endpoint.secret,
        }

    def free_port(self) -> int:
        return self.cleanup.enter_context(reserve_port()).getsockname()[1]

    def environment(self, role: str) -> dict[str, str]:
        vars(connections).clear()  # nginx may have closed them during a slow command.
        token = bearer(None, role)["Authorization"].removeprefix("Bearer ")
        return os.environ | {"ROLLCALL_TOKEN": token} | self.variables

    def run(self, *command: str | Path, cwd: str | Path = ".", role: str = "support") -> str:
        """Runs a command of the back office, and returns its output."""
        return subprocess.check_output(command, cwd=cwd, env=self.environment(role), text=True)

    def serve(self, *command: str | Path, cwd: str | Path = ".", port: int | None = None) -> None:
        """Starts a server with a `read` token, and waits until it listens."""
        process = subprocess.Popen(
            command, cwd=cwd, env=self.environment("read"), stdout=self.log, stderr=self.log
        )
        self.cleanup.enter_context(process)
        self.cleanup.callback(process.kill)

        def listens() -> bool:
            assert process.poll() is None, f"{command} has ended:\n{self.logged()}"
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port or self.port)) == 0

        wait_until(listens)

    def logged(self) -> str:
        """Returns the end of the servers' output."""
        return Path(self.log.name).read_text(errors="replace")[-6000:]

    def deliver(self, event: dict[str, Any]) -> None:
        """Sends the application an event that Rollcall does not have."""
        body = json.dumps(event).encode()
        sent = str(int(time.time()))
        key = base64.b64decode(self.endpoint.secret.removeprefix("whsec_"))
        signature = base64.b64encode(hmac.digest(key, f"id.{sent}.".encode() + body, "sha256"))
        headers = {
            "webhook-id": "id",
            "webhook-timestamp": sent,
            "webhook-signature": "v1," + signature.decode(),
        }
        answer = send(self.port, "POST", self.webhook_path, body, headers | CLOSE)
        assert answer.status < 300, answer

    def settle(self) -> None:
        """Waits until the application has accepted all webhooks."""
        self.endpoint.drain()
