"""Random stories of the mirror: MIRROR_STORIES of them, from SEED on.

Up to five things happen between two runs, and in some runs callbacks fail or the time is up. The
model never reads the links. It learns whose a login is from invitations and from `changed`.

1. A leaver who is still a member is named in the result. Only a faulty run leaves one `failing`.
2. A login goes to another person only by its email, and only as the guide warns: it is an invited
   member whom no run has matched since, or no run has linked it yet.
3. No run removes the login that it has given to a person who is still assigned.
4. After a run without faults, each assigned person is a member or `waiting`.
"""
import itertools
import os
import random
from collections import Counter

import pytest

from customer import EACH_LANGUAGE

RUNS = 10
FIRST_SEED = int(os.environ.get("SEED") or 1)
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("MIRROR_STORIES", 10)))


class Story:
    def __init__(self, customer, seed):
        self.c = customer
        self.random = random.Random(seed)
        self.numbers = itertools.count()
        self.people = {}  # by key
        self.owners = {}  # the person of each login
        self.invited = set()  # logins for which `changed` has not run since their invitation
        self.linked = set()
        self.log = []
        self.seen = Counter()

    def new_email(self):
        return self.c.email(self.random.choice(["p", "p", "p", "out"]) + str(next(self.numbers)))

    def join(self, email):
        person = self.c.idp.person("Kim Lee", email)
        person.key = f"key{len(self.people)}"
        self.people[person.key] = person
        self.c.idp.join(person)
        return person

    def members(self):
        return {str(login): email for email, login, _ in self.c.shop.members(self.c.org)}

    def invite(self, person):
        login = self.c.shop.sign_up(person.email)
        if login not in self.members():
            self.c.shop.invite(self.c.org, login, self.random.choice(["member", "member", "guest"]))
            self.owners.setdefault(login, person)
            self.invited.add(login)

    def acts_for(self, person):
        idp, shop = self.c.idp, self.c.shop
        login = shop.login(person.email)
        acts = {"join": lambda: self.join(self.new_email()), "invite": lambda: self.invite(person)}
        if person.active:
            acts["leave"] = lambda: idp.leave(person)
            acts["delete"] = lambda: getattr(idp, "delete", idp.leave)(person)
            acts["rename"] = lambda: idp.rename(person, self.new_email())
            acts["role"] = lambda: idp.set_groups(person, [] if person.groups else ["Admins"])
            acts["expel"] = lambda: shop.expel(self.c.org, login)
        elif not any(one.active and one.email == person.email for one in self.people.values()):
            acts["return"] = lambda: idp.join(person)
            acts["reuse the email"] = lambda: self.join(person.email)
        if not person.active and login not in self.members():
            acts["free the email"] = lambda: shop.set_email(login, self.new_email())
        return acts

    def act(self):
        person = self.random.choice(list(self.people.values()))
        name, act = self.random.choice(list(self.acts_for(person).items()))
        act()
        self.log.append(f"{name} {person.key} {person.email.partition('@')[0]}")

    def run(self, fault=None):
        changes = []

        def watch(callback, login, key):
            if callback != "changed":
                return "run"
            can_strike = fault == "fail" or (fault == "skip" and not key)
            if can_strike and self.random.random() < 0.5:
                return fault
            changes.append((login, key))
            return "run"

        before = self.members()
        self.c.run(watch=watch, budget=1e-9 if fault == "late" else 300)
        self.log.append(f"RUN {fault or ''} {changes}")
        for login, key in changes:
            self.check_change(login, self.people.get(key), before.get(login))
        self.check_result(fault)
        if not fault:
            self.linked.update(before)

    def check_change(self, login, person, email):
        owner = self.owners.get(login, person)
        if not person:
            assert not owner.active or login in self.invited, f"rule 3: {login}"
            self.seen["removals"] += 1
        elif person is not owner:
            is_invited = login in self.invited and email == person.email
            is_unknown = login not in self.linked and login == self.c.shop.login(person.email)
            assert is_invited or is_unknown, f"rule 2: {login}"
            self.seen["logins handed over within the limits"] += 1
        self.linked.add(login)
        self.owners[login] = person or owner
        self.invited.discard(login)

    def check_result(self, fault):
        status, members = self.c.status, self.members()
        for login in members:
            if not self.owners[login].active:
                is_unmanaged = login in status["unmanaged"] and login in self.invited
                assert is_unmanaged or login in status["failing"], f"rule 1: {login}"
                self.seen["named leavers"] += 1
        if not fault:
            assert not status["failing"] and not status["pending"], f"rule 1: {status}"
            known = {self.owners[login].key for login in members}
            known |= {person["key"] for person in status["waiting"]}
            for key, person in self.people.items():
                assert key in known or not person.active, f"rule 4: {key}"

    def tell(self):
        self.c.connect(self.random.choice(["okta", "entra"]))
        for _ in range(3):
            self.invite(self.join(self.new_email()))
        self.c.go_live()
        for _ in range(RUNS):
            for _ in range(self.random.randint(1, 5)):
                self.act()
            self.run(self.random.choice([None] * 6 + ["fail", "skip", "late"]))
        self.run()


@pytest.mark.group("mirror/stories_in_{language}")
@pytest.mark.needs("mirror")
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("language, database", EACH_LANGUAGE, scope="module")
def test_a_story_keeps_the_rules(c, seed):
    story = Story(c, seed)
    try:
        story.tell()
    finally:
        print(f"SEED={seed}:", "; ".join(story.log), dict(story.seen))
