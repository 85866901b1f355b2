"""Providers, staff and an application act at random, and make mistakes. SEED decides.

Each directory has a story. All stories play a round, wait for the worker's notes, and check this:

1. A lost removal keeps the state from being `good`, and its user is among the `people`. A removal
   is lost if it, or the read before it, was refused, and the token was the provider's and not
   superseded. Besides a repetition, only a dismissal, closing or a decision of staff ends that.
2. A round of staff's and the application's requests records no pass, write, block or open refusal.

At the end each customer repairs its connection, which must then be `good`.
"""
import os
import random
from collections import Counter
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from typing import Any

import pytest

from scim import Object, patch_body, request, same
from timeline import await_notes
from vendor import ask, bearer
from web import Answer

pytestmark = [pytest.mark.slow, pytest.mark.cluster(ROLLCALL_WORKERS=1)]

SEED = int(os.environ.get("SEED", 1))
STORIES, ROUNDS = 24, 16
LIFETIME = timedelta(seconds=2)
WRONG_BASES = "{root}/scim", "{root}", "{root}/scim/v2/scim/v2"
OTHER_DIRECTORIES = "/scim/v2", "/directories/nobody/scim/v2"
RETITLE = patch_body(("replace", "title", "Baker"))


@dataclass
class Token:
    id: int
    header: Object
    is_bound: bool
    is_revoked: bool = False


class Story:
    def __init__(self, number: int, outsiders: dict[str, Object], seen: Counter[str]) -> None:
        self.random = random.Random(f"{SEED}/{number}")
        self.name, self.seen = f"story-{number}", seen
        self.root = f"/directories/{self.name}"
        self.by_name = self.random.random() < 0.4
        self.kind = self.random.choice(["okta", "entra", "direct"])
        self.log: list[str] = []
        ask(201, "POST", "/directories", {"name": self.name, "live": self.random.random() < 0.7,
                                          "match": "userName" if self.by_name else "externalId"})
        self.outsiders = outsiders | {"link": self.link(), "reader": self.header_of("read")}
        self.tokens: list[Token] = []
        self.writer = 0  # the newest token with which the provider has written
        self.is_closed = self.is_frozen = False
        self.hired = 0
        self.active: list[str] = []
        self.lost: dict[str, str] = {}  # by user: "removal", or "unknown" after a refused read
        self.base = self.root + "/scim/v2"
        self.token = self.issue(not self.by_name or self.random.random() < 0.5)
        for _ in range(6):
            self.hire()
        self.facts: Object = {}
        self.people: dict[str, str] = {}
        self.was_outside = False

    def send(self, who: str, method: str, path: str, body: Any = None,
             header: Object | None = None) -> Answer:
        answer = request(method, path, body, header)
        self.log.append(f"{who}: {method} {path} {body or ''} -> {answer.status}")
        assert answer.status < 500, answer
        return answer

    # --- tokens ---------------------------------------------------------------------------------

    def header_of(self, role: str, **fields: Any) -> Object:
        body = {"name": role, "role": role, "directory": self.name} | fields
        return {"Authorization": "Bearer " + ask(201, "POST", "/tokens", body)["token"]}

    def link(self) -> Object:
        return self.header_of("setup", may_map=True)

    def issue(self, is_bound: bool, **fields: Any) -> Token:
        body = {"name": "idp", "role": "write", "directory": self.name if is_bound else None}
        made = self.send("staff", "POST", "/tokens", body | fields).json
        header = {"Authorization": "Bearer " + made["token"]}
        self.tokens.append(Token(made["id"], header, is_bound))
        self.is_closed &= not is_bound
        return self.tokens[-1]

    def admits_unbound(self) -> bool:
        has_bound = any(one.is_bound and not one.is_revoked for one in self.tokens)
        return self.by_name and not has_bound and not self.is_closed

    def counts(self, token: Token) -> bool:
        is_superseded = token.is_revoked and token.id < self.writer
        return (token.is_bound or self.admits_unbound()) and not is_superseded

    # --- the provider ---------------------------------------------------------------------------

    def provide(self, method: str, path: str, body: Any = None) -> Answer:
        answer = self.send(f"token {self.token.id}", method, self.base + path, body,
                           self.token.header)
        if method != "GET" and answer.status < 300 and self.counts(self.token):
            self.writer = max(self.writer, self.token.id)
        return answer

    def hire(self) -> None:
        self.hired += 1
        body = {"userName": f"u{self.hired}@x.example", "externalId": f"key-{self.hired}"}
        answer = self.provide("POST", "/Users", body)
        if answer.status == 201:
            self.active.append(answer.json["id"])

    def retitle(self) -> None:
        user = self.anybody()
        is_accepted = self.provide("PATCH", f"/Users/{user}", RETITLE).status == 200
        if is_accepted and self.counts(self.token) and self.lost.get(user) == "unknown":
            del self.lost[user]

    def send_nonsense(self) -> None:
        self.provide("PATCH", f"/Users/{self.anybody()}", patch_body(("replace", "userName", "")))

    def remove(self, user: str = "") -> None:
        """Okta and Entra ID read the user first, and give up if that fails."""
        user = user or self.anybody()
        path = f"/Users/{user}"
        if self.kind != "direct":
            read = self.provide("GET", path)
            if read.status != 200:
                return self.lose(user, "unknown")
        if self.kind == "okta":
            answer = self.provide("PUT", path, read.json | {"active": False})
        elif self.random.random() < 0.7:
            answer = self.provide("PATCH", path, patch_body(("Replace", "active", "False")))
        else:
            answer = self.provide("DELETE", path)
        if answer.status < 300:
            self.leave(user)
        else:
            self.lose(user, "removal")

    def retry(self) -> None:
        for user in list(self.lost)[:1]:
            self.remove(user)

    def anybody(self) -> str:
        return self.random.choice(self.active or ["77"])

    def lose(self, user: str, lost: str) -> None:
        if self.counts(self.token) and user in self.active and self.lost.get(user) != "removal":
            self.lost[user] = lost

    def leave(self, user: str) -> None:
        self.active = [one for one in self.active if one != user]
        self.lost.pop(user, None)

    # --- administrators -------------------------------------------------------------------------

    def rotate(self) -> None:
        """The new token may be short-lived, and may be tested without being saved."""
        expires = (datetime.now(timezone.utc) + LIFETIME).isoformat()
        fields = {"expires": expires} if self.random.random() < 0.2 else {}
        token = self.issue(self.token.is_bound, **fields)
        if self.random.random() < 0.6:
            self.send("tester", "GET", self.root + "/scim/v2/Users?count=1", None, token.header)
        if self.random.random() < 0.6:
            self.token = token

    def change_binding(self) -> None:
        self.token = self.issue(not self.token.is_bound)

    def revoke(self) -> None:
        token = self.random.choice([self.token, *self.tokens[-3:]])
        token.is_revoked |= self.send("staff", "DELETE", f"/tokens/{token.id}").status == 204

    def paste_another_token(self) -> None:
        self.token = self.random.choice(
            [one for one in self.tokens if one.is_bound == self.token.is_bound])

    def mistype_url(self) -> None:
        """Only a bound token shows which directory a request for another one has meant."""
        bases = WRONG_BASES + (OTHER_DIRECTORIES if self.token.is_bound else ())
        self.base = self.random.choice(bases).format(root=self.root)

    def freeze(self, is_frozen: bool = True) -> None:
        self.is_frozen = is_frozen
        same(self.send("staff", "PATCH", self.root, {"frozen": is_frozen}).status, 200)

    def dismiss(self) -> None:
        who = self.random.choice(["support", "link"])
        kind = self.random.choice(["refused", "cut_off"])
        answer = self.send(who, "DELETE", f"{self.root}/warnings/{kind}", None, self.outsiders[who])
        if kind == "refused" and answer.status == 204:
            self.lost.clear()

    def close(self) -> None:
        if self.send("staff", "POST", self.root + "/close").status != 204:
            return
        for token in self.tokens:
            token.is_revoked |= token.is_bound
        self.is_closed, self.writer = True, self.tokens[-1].id + 1
        self.lost.clear()
        self.outsiders["link"] = self.link()

    def repair(self) -> None:
        if self.is_frozen:
            self.freeze(False)
        self.base = self.root + "/scim/v2"
        if self.provide("GET", "/Users?count=1").status != 200:
            self.token = self.issue(self.token.is_bound)
        self.hire()

    # --- staff and the application --------------------------------------------------------------

    def meddle(self) -> None:
        """Where an unbound `write` token may be a provider's, the application uses another."""
        who = self.random.choice(
            [one for one in self.outsiders if one != "application" or not self.admits_unbound()])
        user, scim = self.anybody(), self.root + "/scim/v2/Users"
        path = f"{scim}/{user}"
        enable, disable = (patch_body(("replace", "active", value)) for value in (True, False))
        method, path, body = self.random.choice([
            ("GET", scim, None), ("GET", path, None), ("GET", self.root + "/scim/Users", None),
            ("PATCH", path, RETITLE), ("PATCH", path, RETITLE), ("PATCH", path, enable),
            ("PATCH", path, disable), ("PATCH", path, patch_body(("replace", "active", "?"))),
            ("DELETE", f"{self.root}/scim/Users/{user}", None), ("POST", scim, {}),
            ("POST", scim, {"userName": "u1@x.example", "externalId": "key-1"}),
            ("PATCH", f"{self.root}/users/{user}", {"name": "Ann"})])
        answer = self.send(who, method, path, body, self.outsiders[who])
        if answer.status == 201:
            self.active.append(answer.json["id"])
        elif answer.status == 200 and body is disable:
            self.leave(user)
        elif answer.status == 200 and body is enable and self.lost.get(user) == "removal":
            del self.lost[user]

    # --- rounds ---------------------------------------------------------------------------------

    def play(self) -> None:
        """A note is judged when it arrives, so the kind of token changes only between rounds."""
        self.log.append("--- round")
        self.was_outside = self.random.random() < 0.3
        if self.was_outside:
            for _ in range(3):
                self.meddle()
            return
        if self.random.random() < (0.15 if self.by_name or not self.token.is_bound else 0.03):
            self.change_binding()
        requests = {self.remove: 5, self.hire: 3, self.retitle: 2, self.retry: 1,
                    self.send_nonsense: 1}
        changes = {self.repair: 6, self.rotate: 4, self.revoke: 5, self.paste_another_token: 2,
                   self.mistype_url: 2, self.freeze: 1, self.dismiss: 2, self.close: 0.5}
        for actions in changes, requests, changes, requests:
            self.random.choices(list(actions), list(actions.values()))[0]()

    def check(self) -> None:
        connection = ask(200, "GET", self.root + "/connection")
        directory = ask(200, "GET", self.root)
        refusals = ask(200, "GET", self.root + "/refusals")
        self.log.append(f"the connection is {connection}")
        people = {str(one["id"]): one["lost"] for one in connection["people"]}
        assert connection["state"] != "good" or not self.lost, self.lost
        for user, lost in self.lost.items():
            assert user in people and lost in ("unknown", people[user]), self.lost
        facts = {name: connection[name] for name in ("passed", "wrote", "token", "block")}
        facts |= {name: directory[name] for name in ("last_request", "last_refusal")}
        for one in refusals:
            assert one["token"] not in ("admin", "support", "console-session"), one
            assert one["token"] == "idp" or not one["open"], one
        if self.was_outside:
            same(facts, self.facts)
            assert people.items() <= self.people.items()
        self.facts, self.people = facts, people
        self.seen.update([connection["state"], *self.lost.values()])

    def end(self) -> None:
        self.was_outside = False
        self.token = self.issue(True)
        self.repair()
        for user in list(self.lost):
            self.remove(user)
        self.hire()
        for kind in "refused", "mass_removal":
            ask(204, "DELETE", f"{self.root}/warnings/{kind}")

    def check_end(self) -> None:
        connection = ask(200, "GET", self.root + "/connection")
        same([connection["state"], connection["causes"]], ["good", []])


def _in_each(stories: list[Story], step: Any) -> None:
    for story in stories:
        try:
            step(story)
        except AssertionError as error:
            error.add_note("\n".join([f"SEED={SEED}, {story.name}:", *story.log]))
            raise


def test_the_state_tells_the_truth(cluster: object) -> None:
    outsiders = {"admin": bearer(None, "admin"), "support": bearer(None, "support"),
                 "console": bearer(None, "write", name="console-session"),
                 "application": bearer(None, "write", name="application")}
    seen: Counter[str] = Counter()
    stories = [Story(number, outsiders, seen) for number in range(STORIES)]
    for step in [Story.play] * ROUNDS + [Story.end]:
        await_notes()
        _in_each(stories, Story.check)
        _in_each(stories, step)
    await_notes()
    _in_each(stories, Story.check_end)
    assert seen.keys() >= {"good", "attention", "blocked", "removal", "unknown"}, seen
