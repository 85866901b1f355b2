"""Random stories of the mirror: MIRROR_STORIES of them, from SEED on.

Up to five things happen between two runs, and the customer may change its provider or verify a
second domain. In some runs, callbacks or requests fail, the time is up, or another run overlaps.
For a protected login, `changed` silently does nothing. The model never reads the links. It learns
whose a login is from invitations and from `changed`.

1. A leaver who is still a member is named in the result, and is `failing` once a removal was tried.
   After a run without faults, only protected logins are `failing`.
2. A login goes to another person only by its email, and only as the guide warns: it is an unmatched
   member whom no run has tried to remove, or no run has linked it yet. An unmatched member who
   was removed for having a leaver's email counts as that leaver.
3. No run removes the login that it has given to a person who is still assigned.
4. After a run without faults, each assigned person is a member or `waiting`.
5. No confirmation covers a matched leaver who is still a member, and the story ends confirmed.
   A leaver who is invited later counts from the next complete run, because no other reports.
6. Once a run has added a member in a verified domain, the login's earlier password does not sign
   in. No run ends any other member's password.
7. An unverified member is given nothing. It is removed if, and only if, the person to whom it is
   tied has left, and no confirmation comes before. tests/stories/ties.py says who that can be.

Each story ends with the lives of invited people, which tests/stories/invitees.py describes.
"""
import itertools
import os
import random
import sys
from collections import Counter
from contextlib import nullcontext

import pytest

from customer import EACH_LANGUAGE, JAVA, Customer
from job import ROOT, Refused
from rehearsals import Rehearsal
from server import failing_requests

sys.path.append(str(ROOT / "tests/stories"))
from invitees import Invitees  # noqa: E402
from ties import Ties  # noqa: E402

RUNS = 10
FAULTS = [None] * 5 + ["fail", "skip", "late", "request", "list", "overlap"]
FIRST_SEED = int(os.environ.get("SEED") or 1)
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("MIRROR_STORIES", 1)))


class Story:
    def __init__(self, customer, seed):
        self.c = customer
        self.random = random.Random(seed)
        self.numbers = itertools.count()
        self.people = {}  # by key
        self.owners = {}  # the person of each login
        self.invited = set()  # logins for which `changed` has not run since their invitation
        self.unreported = set()  # logins that were invited after the last complete run
        self.linked = set()
        self.protected = set()
        self.stuck = set()  # logins whose removal was tried in vain
        self.unverified = set()  # logins, whether they are members or not
        self.ties = Ties()
        self.unsent = []  # active people whom a new provider has not assigned yet
        self.forgotten = []  # leavers of an earlier provider
        self.emails = {}  # of the members, at the start of the last run
        self.departures = set()  # the key and the email with which people have left
        self.presumed = {}  # by unmatched login, the keys of the leavers for whom it was removed
        self.passwords = {}  # by login, the password that was last chosen
        self.joined = set()  # logins that were no members at some time of this run
        self.domains = {f"{customer.org}.example"}
        self.log = []
        self.seen = Counter()

    def new_email(self):
        return self.c.email(self.random.choice(["p", "p", "p", "out"]) + str(next(self.numbers)))

    def join(self, email):
        person = self.c.idp.person("Kim Lee", email)
        person.key = f"key{next(self.numbers)}"
        self.people[person.key] = person
        self.c.idp.join(person)
        return person

    def members(self):
        """Returns the emails of the verified members."""
        return {str(login): email for email, login, _ in self.c.shop.members(self.c.org)
                if str(login) not in self.unverified}

    def unverified_members(self) -> dict[str, tuple[str, str]]:
        return {str(login): (email, role) for email, login, role in self.c.shop.members(self.c.org)
                if str(login) in self.unverified}

    def invite_unverified(self, email: str) -> None:
        login = self.c.shop.sign_up(email, verified=False)
        self.unverified.add(login)
        if login not in self.unverified_members():
            self.c.shop.invite(self.c.org, login, self.random.choice(["member", "owner", "guest"]))
            self.ties[login].is_certain = False  # A run may have seen that the member was gone.
            if self.random.random() < 0.3:
                self.protected.add(login)

    def follow_an_unverified_member(self) -> None:
        self.invite_unverified(email := self.new_email())
        self.join(email)

    def note_ties(self, is_seen: bool = False) -> None:
        """A user whom only an earlier provider has assigned may count, but need not."""
        people = list(self.people.values())
        assigned = [one for one in people if one not in self.unsent + self.forgotten]
        for login, (email, _) in self.unverified_members().items():
            self.ties[login].note(email, people)
            self.ties[login].note(email, assigned, is_seen)

    def invite(self, person):
        login = self.c.shop.sign_up(person.email)
        if login in self.unverified:
            self.invite_unverified(person.email)
        elif login not in self.members():
            self.c.shop.invite(self.c.org, login, self.random.choice(["member", "owner", "guest"]))
            self.owners.setdefault(login, person)
            self.invited.add(login)
            self.unreported.add(login)
            self.stuck.discard(login)
            if self.random.random() < 0.4:
                self.protected.add(login)

    def choose_password(self, login: str) -> None:
        self.passwords[login] = f"password{next(self.numbers)}"
        self.c.shop.set_password(login, self.passwords[login])

    def succeed_a_stranger(self) -> None:
        """The login is that of an employee who left before the customer connected."""
        email = self.new_email()
        self.choose_password(self.c.shop.sign_up(email))
        self.join(email)

    def sign_in(self) -> None:
        """Tries each member's last password after a run. Then each chooses a new one."""
        for login, email in self.members().items():
            if login in self.passwords:
                has_ended = login in self.joined and email.partition("@")[2] in self.domains
                opened = self.c.shop.opens(self.c.org, self.passwords[login])
                assert opened == ([] if has_ended else [login]), f"rule 6: {login}"
                self.seen["ended passwords"] += has_ended
            self.choose_password(login)
        self.joined.clear()

    def pass_email_on(self, person):
        email = person.email
        self.c.idp.rename(person, self.new_email())
        self.join(email)

    def acts_for(self, person):
        idp, shop = self.c.idp, self.c.shop
        login = shop.login(person.email)
        acts = {"join": lambda: self.join(self.new_email()), "invite": lambda: self.invite(person),
                "succeed a stranger": self.succeed_a_stranger,
                "follow an unverified member": self.follow_an_unverified_member}
        if not login:
            acts["invite unverified"] = lambda: self.invite_unverified(person.email)
        if login in self.unverified:
            acts["type another email"] = lambda: shop.set_email(login, self.new_email())
        if person.active:
            acts["leave"] = lambda: idp.leave(person)
            acts["delete"] = lambda: getattr(idp, "delete", idp.leave)(person)
            acts["rename"] = lambda: idp.rename(person, self.new_email())
            acts["pass the email on"] = lambda: self.pass_email_on(person)
            acts["role"] = lambda: idp.set_groups(person, [] if person.groups else ["Admins"])
            acts["expel"] = lambda: shop.expel(self.c.org, login)
        elif not any(one.active and one.email == person.email for one in self.people.values()):
            if person not in self.forgotten:
                acts["return"] = lambda: idp.join(person)
            acts["reuse the email"] = lambda: self.join(person.email)
        if not person.active and login not in self.members():
            acts["free the email"] = lambda: shop.set_email(login, self.new_email())
        if login in self.stuck & self.protected:
            acts["stop protecting"] = lambda: self.protected.remove(login)
        return acts

    def act(self):
        stuck = [owner for login, owner in self.owners.items() if login in self.stuck]
        tied = [person for tie in self.ties.values() for person in tie.people]
        person = self.random.choice([*self.people.values(), *stuck * 2, *tied * 2])
        name, act = self.random.choice(list(self.acts_for(person).items()))
        act()
        if not person.active:
            self.departures.add((person.key, person.email))
        self.log.append(f"{name} {person.key} {person.email.partition('@')[0]}")
        self.check_report()

    def change_provider(self):
        """People arrive in any order and with new keys. Those who never arrive have left."""
        self.run()
        self.c.change_provider(self.random.choice(["okta", "entra"]))
        self.log.append(f"NEW PROVIDER {type(self.c.idp).__name__}")
        self.unsent = [person for person in self.people.values() if person.active]
        for login, (email, _) in self.unverified_members().items():  # Their ties may move.
            self.ties[login].add_holders(email, self.unsent)
        for person in self.random.sample(self.unsent, len(self.unsent)):
            if self.random.random() < 0.8:
                self.send_again(person)
            if self.random.random() < 0.4:
                self.run(self.random.choice(FAULTS))
        if not any(person.active and person not in self.unsent for person in self.people.values()):
            self.join(self.new_email())
        self.c.go_live()
        self.log.append("LIVE")
        for _, login, role in self.c.shop.members(self.c.org):
            if role not in ("owner", "guest"):
                continue
            if str(login) in self.unverified:
                tie = self.ties[str(login)]
                tie.is_certain &= not any(one in self.unsent for one in tie.people)
            elif self.owners[str(login)] in self.unsent:
                self.invited.add(str(login))  # With `keep`, the member stays as `unmanaged`.
        while self.unsent:
            self.unsent.pop().active = False
        self.forgotten = [person for person in self.people.values() if not person.active]

    def send_again(self, person):
        self.unsent.remove(person)
        del self.people[person.key]
        person.key, person.id, person.groups = f"new-{person.key}", None, []
        self.people[person.key] = person
        self.c.idp.join(person)
        self.log.append(f"send {person.key}")

    def run(self, fault=None, job=0):
        lists, requests = itertools.count(1), itertools.count(1)
        overlapped_list = self.random.choice([1, 2, 2])
        failing_request = self.random.randint(1, 12)

        def watch(callback, login, key):
            if callback != "list":
                return self.changed(login, key, fault) if callback == "changed" else "run"
            number = next(lists)
            if fault == "overlap" and number == overlapped_list:
                self.run(job=1)
            return "fail" if fault == "list" and number == 2 else "run"

        self.log.append(f"RUN {fault or ''}")
        before = self.emails = self.members()
        unverified = self.unverified_members()
        self.note_ties()
        self.joined |= self.passwords.keys() - before.keys()
        staying = {login for login in before if self.owners[login].active} - self.invited
        proxy = failing_requests(lambda: next(requests) == failing_request)
        with proxy if fault == "request" else nullcontext(self.c.jobs[job].defaults["url"]) as url:
            try:
                status = self.c.jobs[job].call("catch_up", self.c.org, watch, url=url,
                                               budget=1e-9 if fault == "late" else 300)
            except Refused:
                if fault not in ("request", "list"):
                    raise
                self.seen["interrupted runs"] += 1
            else:
                self.unreported.clear()
                status = {field: one or [] for field, one in status.items()}
                self.check_result(status, fault)
                self.check_ties(status, fault)
        assert self.unverified_members().items() <= unverified.items(), "rule 7"
        assert staying <= self.members().keys(), f"rule 3: {staying - self.members().keys()}"
        self.check_report()
        if job == 0:  # The passwords of an overlapping run are tried when the first run ends.
            self.sign_in()
        if not fault:
            self.linked.update(before)

    def check_report(self) -> None:
        matched = self.members().keys() - (self.invited - (self.stuck - self.unreported))
        if leavers := [login for login in matched if not self.owners[login].active]:
            assert not self.c.is_confirmed(), f"rule 5: {leavers}"
            self.seen["unconfirmed leavers"] += 1
        if leavers := self.ties.overdue() & self.unverified_members().keys():
            assert not self.c.is_confirmed(), f"rule 7: {leavers}"
            self.seen["unconfirmed tied leavers"] += 1

    def check_ties(self, status: dict, fault: str | None) -> None:
        """The other faults can keep a run from storing its ties."""
        if fault not in (None, "fail", "skip"):
            return
        self.note_ties(is_seen=True)
        members = self.unverified_members()
        self.ties.keep_only(members)
        for login, tie in self.ties.items():
            if login in status["failing"]:
                assert tie.may_end, f"rule 7: {login}"
            else:
                assert login in status["unmanaged"], f"rule 7: {login}"
                tie.outlast_run()

    def changed(self, login, key, fault):
        """Returns the verdict for a call of `changed`."""
        verdict = "skip" if login in self.protected else "run"
        if fault in ("fail", "skip") and self.random.random() < 0.5:
            verdict = fault
        self.log.append(f"({verdict} {login} {key})")
        if login in self.unverified:
            assert not key and self.ties[login].may_end, f"rule 7: {login}"
            self.seen["removals of unverified members"] += 1
        elif key and verdict != "fail":
            self.check_match(login, self.people[key])
        elif not key and self.owners[login] not in self.unsent:  # Those have no key either.
            self.check_removal(login, verdict)
        return verdict

    def check_match(self, login, person):
        if person is not self.owners.get(login, person):
            left_with = [email for key, email in self.departures if key == person.key]
            has_email = (self.emails.get(login) == person.email
                         or login in map(self.c.shop.login, left_with))
            is_unmatched = login in self.invited and has_email
            is_unknown = login not in self.linked and login == self.c.shop.login(person.email)
            is_free = (is_unmatched or is_unknown) and login not in self.stuck
            assert is_free or person.key in self.presumed.get(login, []), f"rule 2: {login}"
            self.seen["logins handed over within the limits"] += 1
        self.owners[login] = person
        self.linked.add(login)
        self.invited.discard(login)
        self.presumed.pop(login, None)
        self.stuck.discard(login)

    def check_removal(self, login, verdict):
        assert not self.owners[login].active or login in self.invited, f"rule 3: {login}"
        self.seen["removals"] += 1
        if login in self.invited:
            keys = [key for key, email in self.departures if email == self.emails.get(login)]
            self.presumed.setdefault(login, keys)
        self.linked.add(login)
        if verdict == "run":
            self.stuck.discard(login)
        else:
            self.stuck.add(login)

    def check_result(self, status, fault):
        members = self.members()
        for login in members:
            if not self.owners[login].active:
                is_unmanaged = login in status["unmanaged"] and login in self.invited - self.stuck
                assert is_unmanaged or login in status["failing"], f"rule 1: {login}"
                self.seen["named leavers"] += 1
        if fault:
            return
        assert set(status["failing"]) <= self.protected and not status["pending"], "rule 1"
        if status["state"] == "live":
            # A protected login stays out although `changed` has been told to add it.
            known = {self.owners[login].key
                     for login in members.keys() | self.protected - self.unverified}
            known |= {person["key"] for person in status["waiting"]}
            for key, person in self.people.items():
                assert key in known or not person.active, f"rule 4: {key}"

    def tell(self):
        self.c.connect(self.random.choice(["okta", "entra"]))
        self.log.append(type(self.c.idp).__name__)
        for _ in range(3):
            self.invite(self.join(self.new_email()))
        self.c.go_live()
        provider_changes_at = self.random.randint(2, RUNS + 2)
        domain_comes_at = self.random.randint(2, 2 * RUNS)
        for number in range(RUNS):
            if number == domain_comes_at:
                self.c.verify(f"other.{self.c.org}.example")
                self.domains.add(f"other.{self.c.org}.example")
                self.log.append("NEW DOMAIN")
            for _ in range(self.random.randint(1, 5)):
                self.act()
            if number == provider_changes_at:
                self.change_provider()
            self.run(self.random.choice(FAULTS))
        self.protected.clear()
        self.run()
        assert self.c.is_confirmed(), "rule 5"
        ShopInvitees(self).tell()


class ShopInvitees(Invitees):
    def __init__(self, story):
        super().__init__(story.random, story.c.idp, story.log)
        self.job, self.shop, self.org = story.c.jobs[0], story.c.shop, story.c.org

    def sync(self):
        self.job.call("catch_up", self.org)

    def accept(self, email, guest, confirmed):
        invitation = {"org": self.org, "email": email, "expires": "2999-01-01T00:00:00Z",
                      "guest": guest, "confirmed": confirmed}
        return self.job.call("accept", self.org, invitation=invitation)

    def add_unverified_member(self, email):
        self.shop.invite(self.org, self.shop.sign_up(email, verified=False), "member")

    def remove(self, login):
        self.shop.expel(self.org, login)

    def members(self):
        return {str(login) for _, login, _ in self.shop.members(self.org)}

    def tables(self):
        logins = self.shop.sql("SELECT id, email, verified, password_digest FROM logins")
        return set(logins), set(self.shop.members(self.org))


@pytest.mark.slow
@pytest.mark.needs("mirror")
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("language, database", EACH_LANGUAGE + JAVA, scope="module")
def test_a_story_keeps_the_rules(c, seed):
    story = Story(c, seed)
    try:
        story.tell()
    finally:
        print(f"SEED={seed}:", "; ".join(story.log), dict(story.seen))


@pytest.mark.slow
@pytest.mark.needs("mirror")
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("language, database", EACH_LANGUAGE, scope="module")
def test_a_rehearsal_keeps_the_rules(c: Customer, seed: int) -> None:
    story = Rehearsal(c, seed)
    try:
        story.rehearse()
        story.go_live()
        story.leave()
    finally:
        print(f"SEED={seed}:", "; ".join(story.log))
