"""What the stories do not draw: late, repeated and lost messages, and wrong settings."""
import html
import json
import os
import subprocess
from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPConnection
from urllib.parse import urlsplit

import pytest

from waiting import wait_until
from world import ROOT, World, running

pytestmark = pytest.mark.needs("npm")


@pytest.fixture(scope="module")
def world() -> Iterator[World]:
    with running() as shared:
        yield shared


class Customer:
    """Ann has an older account, and Entra ID has sent her as an administrator."""

    def __init__(self, world, name, variants=(), live=True):
        self.world, self.app, self.name, self.path = world, world.app, name, f"/directories/{name}"
        self.app("customer", name, 0)
        self.account = self.app("account", name, "ann@acme.example", "Ann", "owner")
        self.app("connect", name, "oid")
        self.entra = world.provider(name, "entra", variants)
        self.ann = self.entra.person("Ann Lee", "ann@acme.example")
        self.claims = self.entra.claims(self.ann)
        world.map_groups(name, self.entra)
        self.entra.join(self.ann, ["Admins"])
        world.api("PATCH", self.path, {"live": live})
        world.await_webhooks(name)

    def sign_in(self, **claims):
        return self.app("signIn", self.name, self.claims | claims)

    def roles(self, session):
        profile = session and self.app("profiles", [session])[0]
        return profile and profile["roles"]

    def withhold(self, step):
        """Takes a step, and returns its webhooks, which the application has not seen."""
        self.app("holdWebhooks")
        step()
        last = f'"sequence":{self.world.sequence(self.name)},'
        wait_until(lambda: any(
            last in body and f'"directory":"{self.name}"' in body
            for body, _ in self.app("heldWebhooks")), "the webhooks")
        held = self.app("heldWebhooks")
        self.app("stopHolding")
        return held

    def sync(self):
        self.world.api("POST", "/webhooks/1/sync", {"directory": self.name})


def test_a_late_answer_undoes_no_demotion_or_dismissal(world):
    c = Customer(world, "late-answer")
    bob = c.entra.person("Bob", "bob@acme.example")  # He has no account that an event could stamp.
    c.entra.join(bob)
    for person, step, roles in [(c.ann, lambda: c.entra.set_groups(c.ann, []), ["member"]),
                                (bob, lambda: c.entra.leave(bob), None)]:
        c.app("beginSignIn", c.name, c.entra.claims(person))
        step()
        world.await_webhooks(c.name)
        assert c.roles(c.app("finishSignIn")) == roles


def test_a_late_dismissal_ends_sessions_and_closes_no_account(world):
    c = Customer(world, "late-event")
    older = c.sign_in()
    c.app("delay", c.name)  # After a later event, such as a warning, the dismissal is a repeat.
    dismissal = c.withhold(lambda: c.entra.leave(c.ann))
    c.withhold(lambda: c.entra.join(c.ann, ["Finance"]))
    assert c.sign_in()
    assert all(c.app("deliver", *webhook) for webhook in dismissal)
    assert c.roles(older) is None
    assert c.app("query", "SELECT active, roles FROM accounts WHERE id = ?", c.account) == [
        {"active": 1, "roles": '["billing"]'}]


def test_a_rehearsal_waits_for_no_webhook_and_ignores_a_repeated_one(world):
    c = Customer(world, "repeat", ["nickname-key"], live=False)
    dismissal = c.withhold(lambda: c.entra.leave(c.ann))
    assert not c.sign_in()
    c.entra.join(c.ann)
    world.await_webhooks(c.name)
    session = c.sign_in()
    assert all(c.app("deliver", *webhook) for webhook in dismissal)
    assert c.roles(session) == ["owner"]


def test_an_address_that_was_given_up_opens_no_account(world):
    c = Customer(world, "given-up", live=False)
    c.withhold(lambda: c.entra.rename(c.ann, "lee@acme.example"))
    assert not c.sign_in(sub="heir", oid="heir")


def test_a_wrong_key_works_only_in_the_rehearsal(world):
    c = Customer(world, "wrong-key", ["nickname-key"], live=False)
    assert not c.sign_in(email_verified=False)
    session = c.sign_in()
    assert c.roles(session) == ["owner"]
    world.api("PATCH", c.path, {"live": True})
    world.await_webhooks(c.name)
    assert c.roles(session) is None and not c.sign_in()


def test_a_wrong_claim_works_only_in_the_rehearsal(world):
    c = Customer(world, "wrong-claim", live=False)
    c.app("connect", c.name, "absent")
    session = c.sign_in()
    assert c.roles(session) == ["owner"]
    c.withhold(lambda: world.api("PATCH", c.path, {"live": True}))
    assert not c.sign_in()
    c.sync()
    wait_until(lambda: c.roles(session) is None, "the end of the session")


def test_an_account_that_cannot_come_along_is_named(world):
    c = Customer(world, "left-out", live=False)
    for name in ("ann", "bob"):
        c.app("account", c.name, f"{name}@acme.example", name)
    [line] = c.app("connect", c.name, "oid")
    assert "ann@" in line and world.api("GET", c.path)["unclaimed_users"] == 1
    world.api("PATCH", c.path, {"live": True})
    c.app("account", c.name, "cy@acme.example", "Cy")
    assert "cy@" in c.app("connect", c.name, "oid")[-1]
    assert world.api("GET", c.path)["unclaimed_users"] == 0


def test_a_sync_repairs_lost_events(world):
    c = Customer(world, "lost")
    bob = c.entra.person("Bob", "bob@acme.example")
    c.entra.join(bob)
    hers, his = c.sign_in(), c.sign_in(**c.entra.claims(bob))
    c.withhold(lambda: (c.entra.set_groups(c.ann, []), c.entra.delete(bob)))
    assert c.roles(his) == ["member"]
    c.sync()
    wait_until(lambda: c.roles(his) is None, "the end of his session")
    assert c.roles(hers) == ["member"]


def test_an_erasure_reaches_the_account(world):
    c = Customer(world, "erased")
    session = c.sign_in()
    world.api("DELETE", f"{c.path}/users/{c.ann.id}?erase=true")
    world.await_webhooks(c.name)
    assert session and c.roles(session) is None
    assert c.app("query", "SELECT name, email FROM accounts WHERE id = ?", c.account) == [
        {"name": None, "email": None}]


def test_a_listing_sender_keeps_its_state_between_commands(world):
    for kind in ("authentik", "pocket-id"):
        path = f"/directories/{kind}/scim/v2"
        world.api("POST", "/directories", {"name": kind, "match": "externalId"})

        def play(*steps):
            token = {"SCIM_TOKEN": world.token("write", directory=kind)}
            for step in steps:
                subprocess.run([ROOT / "deploy/examples/provider.py", "--state",
                                f"{world.folder}/{kind}.json", *step.split()],
                               env=os.environ | token, check=True, stdout=subprocess.DEVNULL)
            group, = world.api("GET", f"{path}/Groups")["Resources"]
            return group["id"], group["externalId"], [one["value"] for one in group["members"]]

        _, key, members = play(f"init {kind} {world.url}{path}", "join a a@x.example --groups G",
                               "join b b@x.example --groups G")
        assert members == ["1", "2"]
        assert play("token", "unassign-group G", "leave a", "assign-group G") == ("g2", key, ["2"])
        world.api("GET", f"{path}/Users/1", expected=404)


def test_only_a_signed_deletion_ends_a_customer(world):
    c = Customer(world, "deleted", live=False)
    session = c.sign_in()
    forged = {"type": "directory.deleted", "directory": c.name, "sequence": 999}
    world.api("POST", "/webhook", forged, url=c.app("url"), expected=401)
    _, headers = c.withhold(lambda: c.entra.set_groups(c.ann, []))[0]
    assert not c.app("deliver", json.dumps(forged), headers)
    assert c.roles(session) == ["owner"]
    world.delete(c.name)
    wait_until(lambda: c.roles(session) is None, "the end of the session")
    assert not c.sign_in()


def test_a_restore_unbinds_the_customers_that_it_lost(world):
    customers = [Customer(world, f"x{number}") for number in range(4)]
    sessions = [c.sign_in() for c in customers]
    names = {"names": ["x1"], "after": "x0", "through": "x2", "from": 1 << 40}
    assert world.app("deliver", *world.app("sign", {"type": "sync.directories", "data": names}))
    assert [p["user_id"] for p in world.app("profiles", sessions)] == ["1", "1", None, "1"]
    assert world.app("query", "SELECT customer FROM warnings WHERE kind = 'directory_lost'") == [
        {"customer": "x2"}]


def test_an_administrator_sees_a_warning_and_gets_a_new_link(world):
    c = Customer(world, "warned")
    bob = c.entra.person("Bob", "bob@acme.example")
    c.entra.join(bob)
    hers, his = c.sign_in(), c.sign_in(**c.entra.claims(bob))

    def visit(session, method="GET", path="/"):
        with closing(HTTPConnection(urlsplit(c.app("url")).netloc)) as link:
            link.request(method, path, headers={"Cookie": f"session={session}"})
            response = link.getresponse()
            return response.getheader("Location") or html.unescape(response.read().decode())

    unclaimed = world.api("POST", f"{c.path}/users", {"name": "Cy"})
    message = world.api("GET", c.path)["warnings"][0]["message"]
    wait_until(lambda: message in visit(hers), "the warning on her page", pause_s=1)
    assert message not in visit(his) and visit(his, "POST", "/setup") == "/"
    link = world.api("GET", "/whoami", token=urlsplit(visit(hers, "POST", "/setup")).fragment)
    assert (link["role"], link["directory"]) == ("setup", c.name)
    world.api("DELETE", f"{c.path}/users/{unclaimed['id']}")
    wait_until(lambda: message not in visit(hers), "the end of the warning", pause_s=1)


def test_a_late_deletion_spares_the_directory_that_followed(world):
    c = Customer(world, "returned")
    session = c.sign_in()
    c.app("delay", c.name)
    world.delete(c.name)
    assert c.app("connect", c.name, "oid") == []
    assert c.app("revisit", c.name, [session])[0]["user_id"]
