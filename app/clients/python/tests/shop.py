"""An application with `Members` and the fake server. shop.js is the TypeScript twin."""

import base64
import hmac
import json
import time
from functools import partial

from login_store import Store, open_database

from rollcall_client import Members
from rollcall_client.testing import FakeServer


class Shop:
    """`edit(method, path, status, body)` may return another status and body for the library."""

    def __init__(self, **options):
        self.fake = FakeServer()
        self.store = Store()
        self.db = open_database()
        self.failures = []
        self.requests = []
        self.edit = lambda *_: None
        defaults = {
            "transport": self,
            "logins": self.store,
            "roles": ["admin", "member"],
            "failed": lambda error, _: self.failures.append(error),
        }
        self.members = Members(**self.fake.options | defaults | options)
        self.members.migrate(self.db)

    def send(self, method, url, headers, body, timeout):
        path = url.removeprefix(self.fake.options["url"])
        self.requests.append(f"{method} {path}")
        status, headers, content = self.fake.send(method, url, headers, body, timeout)
        if edited := self.edit(method, path, status, json.loads(content)):
            status, content = edited[0], json.dumps(edited[1]).encode()
        return status, headers, content

    def ask(self, method, path, body=None):
        return json.loads(self.fake.send(method, path, {}, json.dumps(body).encode(), 1)[2])

    def connect(self, name):
        """Connects a customer, whose people have their emails in a verified domain of its name."""
        self.members.connect(self.db, name)
        customer = self.fake.customer(name)
        customer.verify(f"{name}.example")
        self.members.catch_up(self.db, name)
        return customer

    def invite(self, customer, name, role="member", verified=True):
        login = self.store.add_login(self.db, customer, f"{name}@{customer}.example", name)
        self.db.execute("UPDATE logins SET verified = ? WHERE id = ?", [verified, login])
        self.store.add_member(self.db, customer, login, [role])
        self.db.commit()
        return login

    def names(self, customer):
        return sorted(
            one.email.split("@")[0] for one in self.store.members(self.db, customer, None)
        )

    def is_confirmed(self, customer):
        report = self.ask("GET", f"/directories/{customer}/report")
        return report["sequence"] == report["newest"] and report["remaining"] == 0

    def run(self):
        self.requests.clear()
        self.members.catch_up(self.db)
        assert self.failures == []

    def deliver(self):
        self.fake.deliver(partial(self.members.receive, self.db))

    def receive(self, customer, kind, sequence, data):
        """Sends a webhook that the fake does not, such as a part of a sync."""
        body = json.dumps({"type": kind, "directory": customer, "sequence": sequence, "data": data})
        sent = str(int(time.time()))
        key = base64.b64decode(self.fake.options["secret"].removeprefix("whsec_"))
        digest = base64.b64encode(hmac.digest(key, f"id.{sent}.{body}".encode(), "sha256"))
        signature = {"webhook-timestamp": sent, "webhook-signature": f"v1,{digest.decode()}"}
        self.members.receive(self.db, body.encode(), {"webhook-id": "id", **signature})
