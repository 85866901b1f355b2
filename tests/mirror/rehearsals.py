"""Random rehearsals, which stories_test.py runs on the applications of its stories.

The customer corrects members and people, who share a few emails. Just before a withdrawal, it may
act again, another job may run, or the request may fail. People leave only after going live.

1. No withdrawal removes a member, or undoes a later invitation.
2. After a run, going live removes exactly the listed members.
3. No confirmation covers a matched leaver who is still a member, and the story ends confirmed.
"""
import random

from customer import Customer
from job import Job
from server import before, response

NAMES = ["ann", "bob", "cem", "dan", "eve", "fay", "outgil", "outhal"]


class Rehearsal:
    def __init__(self, c: Customer, seed: int) -> None:
        self.c = c
        self.other_job = c.jobs[1]
        self.random = random.Random(seed)
        self.logins: set[str] = set()  # those who must be members
        self.matches: dict[str, str] = {}  # by key, the login that `changed` last got
        self.log: list[str] = []

    def members(self) -> set[str]:
        return {member.login for member in self.c.members().values()}

    def invite(self, name: str, role: str = "member") -> None:
        self.logins.add(self.c.invite(name, role))

    def expel(self, login: str) -> None:
        self.c.shop.expel(self.c.org, login)
        self.logins.remove(login)

    def reconnect(self) -> None:
        self.c.jobs[2].call("disconnect", self.c.org)
        self.c.jobs[2].call("connect", self.c.org, provider="other")
        self.matches.clear()

    def act(self) -> None:
        c = self.c
        name, other = self.random.sample(NAMES, 2)
        login = c.login(name)
        acts = {"invite": lambda: self.invite(name)}
        if login in self.logins:
            acts["keep"] = lambda: self.invite(name, "guest")
            acts["expel"] = lambda: self.expel(login)
        if login and not c.login(other):
            acts[f"give {other} to"] = lambda: c.shop.set_email(login, c.email(other))
        if name not in c.people and len(c.people) < 4:
            acts["assign"] = lambda: c.join(name)
        if name in c.people and other not in c.people:
            acts[f"rename to {other}"] = lambda: c.rename(name, other)
        if self.random.random() < 0.2:
            acts["reconnect"] = self.reconnect
        verb = self.random.choice(list(acts))
        self.log.append(f"{verb} {name}")
        acts[verb]()

    def interfere(self) -> bytes | None:
        self.log.append("WITHDRAWAL")
        if self.random.random() < 0.5:
            self.act()
        if self.random.random() < 0.5:
            self.run(self.other_job)
        return response({}, 503) if self.random.random() < 0.2 else None

    def run(self, job: Job, removals: str = "run", **options: str) -> None:
        def watch(callback: str, login: str, key: str) -> str:
            if callback == "changed" and key:
                self.matches[key] = login
            return removals if login and not key else "run"

        self.log.append(f"{'OTHER' if job is self.other_job else 'RUN'} {removals}")
        job.call("catch_up", self.c.org, watch, **options)

    def any_job(self) -> Job:
        return self.random.choice([self.c.jobs[0], self.c.jobs[0], self.other_job])

    def rehearse(self) -> None:
        self.c.connect(self.random.choice(["okta", "entra"]))
        self.c.join(self.random.choice(NAMES))
        for name in self.random.sample(NAMES, 5):
            self.invite(name)
        with before("DELETE", self.interfere) as url:
            for _ in range(6):
                job = self.any_job()
                self.run(job, **{} if job is self.other_job else {"url": url})
                assert self.logins <= self.members(), "rule 1"
                for _ in range(self.random.randint(1, 4)):
                    self.act()

    def go_live(self) -> None:
        self.run(self.c.jobs[0])
        assert self.logins <= self.members(), "rule 1"
        listed, members = self.c.unassigned(), self.c.members()
        self.c.go_live()
        self.log.append(f"LIVE {listed}")
        self.run(self.any_job())
        self.logins = self.members()
        removed = [name for name, member in members.items() if member.login not in self.logins]
        assert sorted(removed) == listed, "rule 2"
        for name in NAMES:
            self.invite(name)
        for job in self.other_job, self.c.jobs[0]:
            self.run(job)
        assert self.logins <= self.members(), "rule 1"

    def leave(self) -> None:
        for name in self.c.people:
            self.log.append(f"leave {name}")
            self.c.leave(name)
            self.run(self.any_job(), self.random.choice(["run", "skip", "fail"]))
            assert not (self.leavers() and self.c.is_confirmed()), "rule 3"
        self.run(self.c.jobs[0])
        assert self.c.is_confirmed() and not self.leavers(), "rule 3"

    def leavers(self) -> set[str]:
        keys = {person.key for person in self.c.people.values() if not person.active}
        return self.members() & {self.matches.get(key) for key in keys}
