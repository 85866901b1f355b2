"""A rehearsal full of corrections.

The provider deprovisions nobody before going live, so until then no member may be removed. The only
exception is a person who was deleted, and then accepts an old invitation.
"""
from contextlib import nullcontext
from typing import Any, Callable

from provider import Person

from .customer import PROVIDERS
from .plot import Plot

STEPS = 24
DOMAIN = "a.example"


class RehearsalStory(Plot):
    def _take_steps(self) -> None:
        self._begin()
        runs = {self.timer: 4, self.interrupt_timer: 2, self.overtake_deletion: 2, self.restore: .7}
        for _ in range(STEPS):
            self.take(self._steps() | runs)
        self.accept_after_deletion()
        listed = self.go_live()
        self.invite_later(listed)
        self.deprovision()

    def _begin(self) -> None:
        self.org = f"rehearsal-{self.seed}"
        self.orgs.append(self.org)
        self.since = ""
        self.emails: list[str] = []  # Logins or people have had these.
        self.people: list[Person] = []
        self.provisioned: set[str] = set()  # People have had these emails.
        self.held: set[tuple[int, str]] = set()  # Each login has had that email.
        for role in "owner", "member", "member", "member", "member":
            self.add_member(self.new_email(), role)
        kind, variants = self.rng.choice(PROVIDERS)
        self.note("connect", kind, *variants)
        self.app("connect", self.org, {"provider": kind})
        self.verify(self.org, DOMAIN)
        self.provider = self.world.provider(self.org, kind, variants)

    def _steps(self) -> dict[Callable, float]:
        return {self.invite: 3, self.switch_keep: 2, self.change_email: 3, self.remove: 2,
                self.assign: 2.5, self.rename: 2.5, self.deliver: 5, self.timer: 2}

    def take(self, weights: dict[Callable, float]) -> None:
        self.rng.choices(list(weights), list(weights.values()))[0]()

    def note(self, step: str, *details: Any) -> None:
        self.counts[step] += 1
        self.log.append(" ".join(map(str, [step, *details])))

    def api(self, method: str, path: str, body: dict | None = None) -> Any:
        return self.world.api(method, f"/directories/{self.org}{path}", body)

    @property
    def members(self) -> dict[int, str]:
        return self.tables.members(self.org)

    @property
    def assigned(self) -> set[str]:
        return {person.email for person in self.people}

    def new_email(self) -> str:
        self.emails.append(f"m{next(self.numbers)}@{DOMAIN}")
        return self.emails[-1]

    def any_email(self, taken: set[str]) -> str:
        used = [email for email in self.emails if email not in taken]
        return self.rng.choice(used) if used and self.rng.random() < .7 else self.new_email()

    def emails_of_members(self) -> set[str]:
        return {self.tables.emails[login] for login in self.members}

    # --- The application, which tells the library nothing ---

    def read_tables(self) -> None:
        self.tables = self.app.tables()
        self.held |= self.tables.emails.items()

    def add_member(self, email: str, role: str = "member", verified: bool = True) -> None:
        login = self.app.add_login(email, "Invited", verified)
        self.note("invite" if verified else "invite_unverified", login, email, role)
        self.app.add_member(self.org, login, role)
        self.read_tables()

    def invite(self) -> None:
        self.add_member(self.any_email(self.emails_of_members()), verified=self.rng.random() < .7)

    def correct(self, step: str, sql: str, *values: str) -> None:
        """The statement's last value is a member whose email no assigned person has."""
        if logins := [one for one in self.members if self.tables.emails[one] not in self.assigned]:
            login = self.rng.choice(logins)
            self.note(step, login, self.tables.emails[login], self.members[login], *values)
            self.app.query(sql, *values, login)
            self.read_tables()

    def switch_keep(self) -> None:
        self.correct("switch_keep", "UPDATE memberships SET role = CASE role WHEN 'owner' "
                                    "THEN 'member' ELSE 'owner' END WHERE login = %s")

    def change_email(self) -> None:
        email = self.any_email(set(self.tables.emails.values()))
        self.correct("change_email", "UPDATE logins SET email = %s WHERE id = %s", email)

    def remove(self) -> None:
        self.correct("remove", "DELETE FROM memberships WHERE login = %s")

    # --- The provider ---

    def assign(self, email: str | None = None) -> None:
        email = email or self.any_email(self.assigned)
        person = self.provider.person(f"Person{next(self.numbers)}", email)
        self.people.append(person)
        self.provisioned.add(person.email)
        self.provider.join(person)
        self.note("assign", person.email, "as user", person.id)

    def rename(self) -> None:
        if self.people:
            person, email = self.rng.choice(self.people), self.any_email(self.assigned)
            self.note("rename", person.email, email)
            self.provisioned.add(email)
            self.provider.rename(person, email)

    # --- The library ---

    def new_events(self) -> list[dict]:
        page = self.api("GET", f"/events?limit=1000{self.since}")
        self.since = f"&since={page['next']}"
        for event in page["events"]:
            self.counts["withdrawals"] += event["data"].get("withdrawn", False)
            if user := event["data"].get("user"):
                self.log.append(f"  {event['type']} {user['id']} {user['email']}")
        return page["events"]

    def find_removed(self) -> set[str]:
        """Returns the emails of the members whom the library has just removed."""
        before = self.tables
        self.read_tables()
        self._log_changes(before, self.tables)
        return {before.emails[one] for one in before.members(self.org) if one not in self.members}

    def check_all_stay(self) -> None:
        removed = self.find_removed()
        assert not removed, f"{removed} were removed, although nobody has left"

    def receive(self) -> None:
        self.note("webhook")
        self.way.tell(self.org, self.new_events())

    def deliver(self) -> None:
        self.receive()
        self.check_all_stay()

    def timer(self) -> None:
        self.note("timer")
        self.app("catch_up")
        self.check_all_stay()

    def interrupt_timer(self) -> None:
        """While an answer of Rollcall is on its way to one job, life goes on."""
        self.note("slow_timer")
        while self.app.advance_timer():
            self.check_all_stay()
            # A step would wait for the timer's lock.
            if self.rng.random() < .3 and not self.app.has_open_transaction():
                self.take(self._steps())
        self.log.append("the slow timer ends")
        self.check_all_stay()

    def overtake_deletion(self) -> None:
        """Just before an announcement is deleted, a member or a person gets its email again."""
        self.take({self.change_email: 1, self.remove: 1})
        self.note("overtaken_timer")
        while stop := self.app.advance_timer():
            if stop != "deletion":
                continue
            self.check_all_stay()
            for email in sorted(set(self.listed(self.org)) - self.emails_of_members()):
                self.add_member(email)
                if email not in self.assigned and self.rng.random() < .3:
                    self.assign(email)
            self.timer()
        self.log.append("the slow timer ends")
        self.check_all_stay()

    def restore(self) -> None:
        """The tables lose a run, so only its events say which deletions were withdrawals."""
        self.note("lose_run")
        with self.app.undone():
            self.app("catch_up")
        if self.rng.random() < .5:
            self.timer()
        self.deliver()

    def accept_after_deletion(self) -> None:
        email = f"leaver@{DOMAIN}"
        self.provider.join(person := self.provider.person("Leaver", email))
        self.take({self.deliver: 1, self.timer: 1})
        way = "delete" if hasattr(self.provider, "delete") else "leave"
        getattr(self.provider, way)(person)
        self.take({self.deliver: 1, self.timer: 1})
        self.note(f"accept_after_{way}", answer := self.app.accept(self.org, email))
        assert answer["refusal"] == "unassigned", "a leaver has accepted"
        self.check_all_stay()
        assert email not in self.emails_of_members(), "a leaver has stayed"

    # --- Going live, and afterwards ---

    def go_live(self) -> set[str]:
        """Returns the emails that the set-up page has listed after one run."""
        self.deliver()
        self.timer()
        self.check_confirmed(self.org)
        if self.rng.random() < .5:
            self.take({self.deliver: 1, self.timer: 1})
        listed = self.listed(self.org)
        self.note("go_live", *listed)
        self.check_list(set(listed))
        self.api("PATCH", "", {"live": True})
        self.receive()
        self.app("catch_up")
        removed = sorted(self.find_removed())
        assert removed == listed, f"going live has removed {removed}, but the page listed {listed}"
        return set(listed)

    def check_list(self, listed: set[str]) -> None:
        """A login that has had one of a person's emails may be that person's."""
        maybe_matched = {login for login, email in self.held if email in self.provisioned}
        for login, role in self.members.items():
            email = self.tables.emails[login]
            if role == "owner" or email in self.assigned or login not in self.tables.verified:
                assert email not in listed, f"{email} is listed, but should stay"
            elif login not in maybe_matched:
                assert email in listed, f"{email} is not assigned, but is not listed"

    def invite_later(self, listed: set[str]) -> None:
        """No withdrawn announcement may make its email look like a leaver's."""
        for email in sorted(set(self.emails) - listed - self.emails_of_members()):
            self.add_member(email)
        self.timer()
        self.timer()
        self.check_confirmed(self.org)

    def deprovision(self) -> None:
        """A matched or tied person leaves, while the store fails, does nothing, or works."""
        role = self.rng.choice(["member", "owner"])
        self.add_member(email := self.new_email(), role, verified=self.rng.random() < .5)
        self.provider.join(person := self.provider.person("Leaver", email))
        self.deliver()
        self.timer()
        login = self.tables.login_with(email)
        fault = self.rng.choice([self.app.broken, self.app.inert, nullcontext])
        self.note("leave", email, fault.__name__)
        self.provider.leave(person)
        with fault():
            if self.rng.random() < .5:
                self.receive()
            for _ in range(2):
                self.app("catch_up")
                self.check_unconfirmed(self.org, {login} & set(self.app.tables().members(self.org)))
        self.app("catch_up")
        assert self.find_removed() == {email}, f"exactly {email} must be removed"
        self.check_confirmed(self.org)
