"""Plays the same random stories on `Members` and a mirror: ENGINE_STORIES of them, from SEED on.

After each step both jobs run. The logins, memberships, roles, passwords, results of `accept` and
statuses must then be equal, unless a method of `Differences` explains why not. A story ends at
such a difference, because its later steps would differ too.

The engines also differ where no story goes: in capitals outside ASCII, in `connect` after
`disconnect`, in the warning of a last owner, in guests after a restore, and in deleted directories.
"""
import os
import random
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from typing import Any

import pytest

import local_stack
from customer import create_roles
from engines import DOMAIN, Engine, MembersEngine, MirrorEngine
from harness import STACK
from job import Job, build
from relayed_store import create_tables
from scim import FRONT
from server import new_token, url_of
from shop import DATABASES, Shop

STEPS = 30
FIRST_SEED = int(os.environ.get("SEED") or 1)
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("ENGINE_STORIES", 6)))
#: So few emails make people and logins collide often.
EMAILS = [*(f"{name}@{DOMAIN}" for name in ("ann", "bob", "cy", "dee")),
          "eve@other.example", "fay@other.example"]


class Past:
    """What has happened in the application with `Members`. Logins are named by their ids."""

    def __init__(self, engine: Engine) -> None:
        self.engine = engine
        self.step, self.arguments = "", ()
        self.is_live = False
        self.rows: dict[str, dict] = {}
        self.rows_before: dict[str, dict] = {}
        self.held: set[tuple[str, str, bool]] = set()  # members, with email and verification
        self.addresses: set[tuple[str, str]] = set()  # Each person has had that email.
        self.left_with: set[str] = set()  # emails
        self.unassigned: set[str] = set()  # Going live has removed members with these emails.
        self.removed: set[str] = set()  # by the application
        self.edited: set[str] = set()  # by the application
        self.latecomers: set[str] = set()  # These became verified members with a leaver's email.
        self.seatless: set[str] = set()  # These people waited for a seat before this step.

    def note_step(self, step: str, arguments: tuple) -> None:
        """Call this after the step, and before the job."""
        self.step, self.arguments, self.rows_before = step, arguments, self.rows
        self.is_live |= step == "go_live"
        people = self.engine.people
        self.addresses |= {(name, person.email) for name, person in people.items()}
        self.left_with |= {person.email for person in people.values() if not person.active}
        if step in ("remove", "edit"):
            (self.removed if step == "remove" else self.edited).add(arguments[0])
        before = self.members()
        self.note_tables()
        self.latecomers |= {login for login, email, verified in self.members() - before
                            if verified and email in self.left_with and not self.is_assigned(email)}

    def note_tables(self) -> None:
        before = self.members()
        self.rows = {row["id"]: row for row in self.engine.store.rows("TRUE")}
        self.held |= self.members()
        if self.step == "go_live":
            self.unassigned |= {email for _, email, _ in before - self.members()}

    def members(self) -> set[tuple[str, str, bool]]:
        return {(login, row["email"], row["verified"]) for login, row in self.rows.items()
                if self.engine.org in row["roles"]}

    def is_assigned(self, email: str) -> bool:
        return any(one.active and one.email == email for one in self.engine.people.values())


class Differences:
    """The list of differences. Each public method returns true if it explains `pairs`.

    `pairs` has the value of `Members` and that of the mirror, for each unequal key of `Engine.run`.
    """

    def __init__(self, past: Past, pairs: dict[str, tuple]) -> None:
        self.past, self.pairs = past, pairs
        self.logins = {key.split()[1]: pair for key, pair in pairs.items() if "login" in key}

    def only_members_verifies_without_confirmation(self) -> bool:
        """The mirror stores no email, so it cannot tell whether a leaver has had the member's."""
        _, result = self.pairs.get("result", (None, None))
        return result == "unconfirmed" and any(
            row["email"] == self.past.arguments[0] and not row["verified"]
            and self.past.engine.org in row["roles"] for row in self.past.rows_before.values())

    def only_members_ties_verified_members(self) -> bool:
        """The mirror finds a leaver's second login by its present email, and spares `keep`."""
        return self.past.step in ("leave", "delete") and any(
            login in self._out_only_in("members") and verified
            and (self.past.arguments[0], email) in self.past.addresses
            for login, email, verified in self.past.held)

    def only_the_mirror_remembers_unassigned_emails(self) -> bool:
        """It takes a placeholder that going live has deactivated for a leaver."""
        return any(self.past.rows[login]["email"] in self.past.unassigned
                   for login in self._out_only_in("mirror"))

    def a_login_with_a_leavers_email_belongs_to_other_leavers(self) -> bool:
        """Both remove such a login. But they differ in whose it then is, if a leaver was deleted.

        That decides whether it comes back with the leaver, and whether it can be kept as a guest.
        """
        return not self.past.latecomers.isdisjoint(self.logins)

    def only_the_mirror_links_a_removed_login(self) -> bool:
        """A person whom the application had removed leaves and returns.

        The mirror gives back the old login. `Members` has forgotten it, and goes by the email.
        """
        return self.past.step == "join" and bool(self._out_only_in("members") & self.past.removed)

    def only_the_mirror_keeps_a_login_until_a_seat_is_free(self) -> bool:
        """A person returns without a seat, and with another email than the old login has.

        The mirror later gives back that login. `Members` goes by the email.
        """
        return any(
            (name, email) in self.past.addresses and login in self._out_only_in("members")
            and self.past.rows[login]["email"] != self.past.engine.people[name].email
            for name in self.past.seatless for login, email, _ in self.past.held)

    def only_the_mirror_waits_for_a_staff_login(self) -> bool:
        """A person whose login is staff leaves, and returns with another email.

        Neither engine adds that login. The mirror says `removed`, and `Members` goes by the email.
        """
        name = self.past.arguments[0] if self.past.step == "join" else None
        _, reason = self.pairs.get(f"waiting {name}", (None, None))
        return reason == "removed" and any(
            self.past.rows[login]["staff"] and (name, email) in self.past.addresses
            for login, email, _ in self.past.held)

    def only_the_mirror_takes_back_an_email(self) -> bool:
        """It undoes an edit that gives a member another person's email, lest they be mistaken."""
        return any(self.past.is_assigned(ours.split()[0]) and ours.split()[0] != theirs.split()[0]
                   for login, (ours, theirs) in self.logins.items() if login in self.past.edited)

    def only_the_mirror_lists_a_seatless_return_in_a_rehearsal(self) -> bool:
        """It learns of the missing seat by trying, and `Members` lists nobody before going live."""
        return not self.past.is_live and set(self.pairs.values()) == {(None, "seat")}

    def _out_only_in(self, engine: str) -> set[str]:
        wanted = [engine == "members", engine == "mirror"]
        return {login for login, pair in self.logins.items()
                if all(pair) and ["out" in one.split() for one in pair] == wanted}


DIFFERENCES = [method for name, method in vars(Differences).items() if not name.startswith("_")]


class Story:
    def __init__(self, seed: int, members: Engine, mirror: Engine) -> None:
        self.random = random.Random(seed)
        self.members, self.mirror = members, mirror
        self.provider = self.random.choice(["entra", "entra", "okta"])
        self.view: dict = {}
        self.past = Past(members)
        self.has_diverged = False
        self.log: list[str] = []

    def tell(self) -> None:
        for _ in range(self.random.randint(0, 3)):
            step, *arguments = self.sign_up()
            self.log.append(" ".join(map(str, [step, *arguments])))
            for engine in self.members, self.mirror:
                getattr(engine, step)(*arguments)
        self.take("connect", self.provider)
        live_at = self.random.randint(0, STEPS // 2)
        for number in range(STEPS):
            self.take(*(["go_live"] if number == live_at else self.choose()))
            if self.has_diverged:
                break

    def take(self, step: str, *arguments: Any) -> None:
        self.log.append(" ".join(map(str, [step, *arguments])))
        results = [getattr(one, step)(*arguments) for one in (self.members, self.mirror)]
        self.past.note_step(step, arguments)
        self.past.seatless = {name for name in self.members.people
                              if self.view.get(f"waiting {name}") == "seat"}
        # One run may free an email or a seat, which an engine uses only in its next run.
        if self.compare(*results) and (pairs := self.compare(*results)):
            differences = Differences(self.past, pairs)
            name = next((one.__name__ for one in DIFFERENCES if one(differences)), None)
            assert name, f"after {step}, `Members` and the mirror have {pairs}"
            self.log.append(f"    known: {name}: {pairs}")
            self.has_diverged = True

    def compare(self, our_result: str | None, their_result: str | None) -> dict[str, tuple]:
        ours = {"result": our_result} | self.members.run()
        theirs = {"result": their_result} | self.mirror.run()
        self.past.note_tables()
        self.log += [f"    {key}: {value}" for key, value in ours.items()
                     if value and value != self.view.get(key)]
        self.view = ours
        return {key: (ours.get(key), theirs.get(key)) for key in ours | theirs
                if ours.get(key) != theirs.get(key)}

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def pick(self, choices: list) -> Any:
        return self.random.choice(choices) if choices else None

    def role(self) -> str:
        return self.random.choice(["member", "member", "admin", "owner", "guest", "contractor"])

    def free_email(self) -> str | None:
        taken = {row["email"] for row in self.members.store.rows("TRUE")}
        return self.pick([email for email in EMAILS if email not in taken])

    def sign_up(self) -> list:
        role = self.role() if self.chance(.75) else ""
        return ["sign_up", self.free_email(), role, self.chance(.55), self.chance(.08)]

    def choose(self) -> list:
        """Returns a step with its arguments. It draws again if one of them cannot be found."""
        while None in (step := self.draw()):
            pass
        return step

    def draw(self) -> list:
        people, rows = self.members.people, self.members.store.rows("hidden = 0")
        active = [name for name, person in people.items() if person.active]
        away = [name for name in people if name not in active]
        unassigned = [one for one in EMAILS if one not in (people[name].email for name in active)]
        inside = [row["id"] for row in rows if self.members.org in row["roles"]]
        outside = [row["id"] for row in rows if row["id"] not in inside]
        unverified = [(row["id"], row["email"]) for row in rows if not row["verified"]]
        returner = self.pick(away)
        own = returner and people[returner].email
        stored = [name for name in people if people[name].id and self.provider == "entra"]
        steps = [
            (5, ["join", f"Person {len(people) + 1}", self.pick(unassigned)]),
            (3, ["join", returner, own if own in unassigned else None]),
            (1, ["join", returner, self.pick(unassigned)]),
            (4, ["leave", self.pick(active)]),
            (2, ["delete", self.pick(stored)]),
            (2, ["rename", self.pick(active), self.pick(unassigned)]),
            (1, ["regroup", self.pick(active)]),
            (3, self.sign_up()),
            (2, ["set_role", self.pick(inside + outside), self.role()]),
            (1.5, ["remove", self.pick(inside)]),
            (.3, ["share", self.pick([row["id"] for row in rows if "oak" not in row["roles"]])]),
            (1, ["edit", self.pick(inside + outside), self.free_email(), self.chance(.5)]),
            (.7, ["edit", *(self.pick(unverified) or [None]), True]),
            (1, ["retire", self.pick(outside)]),
            (.5, ["limit_seats", self.random.choice([len(inside), 1000])]),
            (5, ["accept", self.pick(EMAILS), self.chance(.25), self.chance(.4)]),
        ]
        return self.random.choices([step for _, step in steps], [weight for weight, _ in steps])[0]


@pytest.fixture(scope="module")
def mirror() -> Iterator[tuple[Shop, Job]]:
    with local_stack.running(), DATABASES["sqlite"]() as shop:
        create_roles()
        create_tables(shop)
        command = build("ruby", STACK, program="logins")
        with closing(Job(command, STACK / "job.log", url_of(FRONT), new_token("support"))) as job:
            yield shop, job


@pytest.mark.slow
@pytest.mark.needs("mirror")
@pytest.mark.parametrize("seed", SEEDS)
def test_both_engines_tell_the_same_story(mirror: tuple[Shop, Job], seed: int) -> None:
    shop, job = mirror
    with closing(sqlite3.connect(":memory:")) as db:
        story = Story(seed, MembersEngine(f"members{seed}", job.defaults["token"], db),
                      MirrorEngine(f"mirror{seed}", shop, job))
        try:
            story.tell()
        finally:
            print(f"SEED={seed}", *story.log, sep="\n")
