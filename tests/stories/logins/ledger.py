"""Whose each login is, and what the library can know of that. upsets.py takes the steps.

The ledger sees the steps and the application's tables, but none of the library's rows. Each
exception to a promise is an excuse, which a run counts as `excused_*`.
"""
from collections import Counter
from dataclasses import dataclass, field

from provider import Person
from ties import Ties

from .application import Tables


@dataclass(eq=False, repr=False)
class Human:
    person: Person
    emails: set[str] = field(default_factory=set)  # The person has or had these.
    assigned: bool = False  # The provider has sent the person since the keys were released.
    withheld: bool = False  # The application has removed the member, who has not left since.
    was_withheld: bool = False  # A departure has ended that, but the library has not heard of it.
    shut_out: bool = False  # The timer has removed the leaver, who has not returned since.
    excuse: str | None = None  # This is why the person may need an invitation.

    @property
    def email(self) -> str:
        return self.person.email

    @property
    def active(self) -> bool:
        return self.person.active

    @property
    def role(self) -> str:
        return "admin" if self.person.groups else "member"

    def __repr__(self) -> str:
        return f"{self.person.name} <{self.email}>"


@dataclass
class Webhook:
    """The events of one step, and the directory's people after them."""
    events: list[dict]
    active: set[Human]
    gone: set[Human]


class Ledger:
    def __init__(self, org: str, counts: Counter) -> None:
        self.org, self.counts = org, counts
        self.tables = Tables({}, set(), {}, {})
        self.connected = self.live = self.was_released = False
        self.has_roles = False  # Roles stay in force in a later rehearsal.
        self.inert = False  # `changed` does nothing.
        self.people: dict[str, Human] = {}  # by name, which a login keeps for life
        self.strangers: dict[str, Human] = {}  # These have the unverified logins, by name.
        self.ties = Ties()
        self.due: list[Webhook] = []
        self.told = Webhook([], set(), set())  # This one was delivered last.
        self.keyed: set[int] = set()  # The library must know the keys of these logins' people.
        self.anonymous: set[int] = set()  # Only an email says whose these logins are.
        self.uncompared: set[int] = set()  # The application has changed these since the timer.
        self.unassigned: set[int] = set()  # Going live may remove these members.
        self.listed: set[int] = set()  # Of those, it must remove these.
        self.overdue: set[int] = set()  # These may be closed until a return is delivered.
        self.unkeyed: set[int] = set()  # A release took these leavers' keys before their removal.
        self.late: set[int] = set()  # Since the timer, late webhooks have added these leavers.
        self.removed: set[int] = set()  # The application has removed these, which ends a match.
        self.ignored: set[int] = set()  # `changed` may have ignored these members' roles or emails.

    @property
    def members(self) -> dict[int, str]:
        """Leaves out the unverified members, whom `ties` has."""
        return self._verified_members(self.tables)

    def _verified_members(self, tables: Tables) -> dict[int, str]:
        members = tables.members(self.org)
        return {login: role for login, role in members.items() if login in tables.verified}

    def holder(self, login: int) -> Human:
        name = self.tables.names[login]
        return self.strangers.get(name) or self.people[name]

    def logins_of(self, human: Human) -> set[int]:
        return {login for login in self.tables.names if self.holder(login) is human}

    def former_logins(self) -> set[int]:
        return self.tables.emails.keys() - self.tables.members(self.org).keys()

    def active(self) -> list[Human]:
        return [one for one in self.people.values() if one.active]

    def gone(self) -> list[Human]:
        return [one for one in self.people.values() if one.assigned and not one.active]

    def outside(self) -> list[Human]:
        inside = set(map(self.holder, self.members))
        return [one for one in self.active() if one not in inside]

    def remaining(self) -> set[int]:
        """Returns the leavers who are still members, and whom a report could know."""
        matched = self.keyed & self.members.keys() - self.late
        return {login for login in matched if self.holder(login) in self.gone()} | self.tied_leavers

    @property
    def tied_leavers(self) -> set[int]:
        gone = set(self.gone())
        return {login for login in self.ties.overdue() if gone.issuperset(self.ties[login].people)}

    def note_ties(self, is_seen: bool = False) -> None:
        assigned = [one for one in self.people.values() if one.assigned]
        for login, tie in self.ties.items():
            email = self.tables.emails[login]
            tie.note(email, assigned, is_seen)
            if not all(one.assigned for one in tie.people):  # A tie without a key can move.
                tie.add_holders(email, [one for one in assigned if one.active])

    def is_shared(self, email: str) -> bool:
        return sum(email in one.emails for one in (self.people | self.strangers).values()) > 1

    def grant(self, excuse: str) -> None:
        self.counts[f"excused_{excuse}"] += 1

    def go_live(self, unmatched: set[str]) -> None:
        """The set-up page has listed the unmatched emails."""
        self.live = self.has_roles = True
        for login, role in self.members.items():
            if role != "owner" and not self.holder(login).assigned:
                self.unassigned.add(login)
                self.holder(login).excuse = "assigned_after_going_live"
        self.listed = self.unassigned - self.uncompared
        # A leaver's user keeps its email, and `support` adds no users once a directory was live.
        for login in sorted(self.listed) if self.was_released else []:
            if self.tables.emails[login] not in unmatched:
                self.listed.remove(login)
                self.grant("unlisted_after_the_release")

    def forget_ties(self) -> None:
        """The library has lost them, and ties the members again by their present emails."""
        for tie in self.ties.values():
            tie.people, tie.is_certain = [], False

    def pause(self) -> None:
        """A deactivated user without a key is never taken again, so it removes nobody later."""
        self.connected = False
        if self.listed and self.due:
            self.listed.clear()
            self.grant("pause_overtook_going_live")

    def resume(self) -> None:
        """A departure ends a removal by the application, unless the pause has hidden it."""
        for human in self.outside() + self.gone():
            if human.was_withheld:
                human.excuse = human.excuse or "pause_hid_the_end_of_a_removal"

    def lose_webhooks(self) -> None:
        """A sync does not show that a removed member has left and returned meanwhile."""
        for human in self.outside() + self.gone():
            if human.was_withheld:
                human.excuse = human.excuse or "restore_hid_the_end_of_a_removal"

    def release_keys(self) -> None:
        self.live, self.was_released = False, True
        self.keyed.clear()
        self.unkeyed |= self.overdue & self.members.keys()
        self.anonymous |= self.members.keys()
        for human in self.people.values():
            human.assigned = False
            if human.withheld and not self.connected:  # Neither a user nor a key recalls it now.
                human.withheld = False
                self.grant("removal_forgotten_by_pause_and_release")
            if self.logins_of(human) - (self.members.keys() - self.overdue):
                human.excuse = "left_before_the_release"
        for webhook in self.told, *self.due:
            webhook.gone.clear()

    def refusals(self) -> set[bool]:
        """Returns whether `connect` refuses to end the pause.

        A member who got a key only in the pause may count or not, so both answers can be right.
        Tied members count too, and a tie that is not certain may also count or not.
        """
        assigned = {login for login in self.members if self.holder(login).assigned}
        gone = {login for login in assigned if not self.holder(login).active}
        staying = assigned - gone
        lapsed = {login for login, tie in self.ties.items() if tie.may_end}
        surely_gone = gone & self.keyed | self.tied_leavers
        return {len(surely_gone) > len(staying | self.ties.keys() - surely_gone),
                len(gone | lapsed) > len(staying & self.keyed)}

    # --- Each change needs a reason ---

    def observe(self, tables: Tables, delivered: list[Webhook]) -> None:
        before, self.tables = self.tables, tables
        former = self._verified_members(before)
        if delivered and self.connected:  # A webhook may look ahead for departures.
            ahead = {human for webhook in self.due for human in webhook.gone}
            self.overdue |= {one for one in former if self.holder(one) in ahead}
        assert self.connected or tables == before, "a paused customer has changed"
        known = [self.told, *delivered]
        self.told = known[-1]
        for login, email in tables.emails.items() - before.emails.items():
            assert email in self.holder(login).emails, f"{login} has another person's email"
        for login in tables.emails.keys() - before.emails.keys():
            self._check_creation(login)
        self._check_unverified(before)
        for login in former.keys() - self.members.keys():
            self._check_removal(login, known)
        for login in self.members.keys() - former.keys():
            self._check_addition(login)
        holders = list(map(self.holder, self.members))
        assert len(set(holders)) == len(holders), "a person has two memberships"
        if self.inert and self.connected:
            self._note_ignored()
        if self.connected and not self.due:
            self._note_keys()

    def _check_unverified(self, before: Tables) -> None:
        self.note_ties()
        now = self.tables.members(self.org)
        for login in self.ties.keys() - now.keys():
            assert self.ties.pop(login).may_end, f"the unverified {login} has gone without a reason"
            self.counts["ended_ties"] += 1
        for login in now.keys() - self.tables.verified:
            role = before.roles.get((self.org, login))
            assert now[login] == role, f"the unverified {login} has got the role {now[login]}"
        assert not self.tables.verified & before.emails.keys() - before.verified, "a new proof"

    def _check_creation(self, login: int) -> None:
        human = self.holder(login)
        if self.logins_of(human) - self.removed != {login}:
            assert self.inert or human.excuse, f"{human} has not returned to the old login"
            self.grant("new_login")

    def _check_removal(self, login: int, known: list[Webhook]) -> None:
        human = self.holder(login)
        has_left = human in self.gone() or any(human in one.gone for one in known)
        is_due = login in self.unassigned | self.overdue | self.unkeyed
        assert has_left or is_due, f"{human} has lost {login} without a reason"
        human.shut_out = len(known) == 1 and not human.active and human in self.told.active
        self.unassigned.discard(login)
        self.unkeyed.discard(login)
        self.listed.discard(login)

    def _check_addition(self, login: int) -> None:
        human = self.holder(login)
        assert human.active or human in self.told.active, f"the leaver {human} is back as {login}"
        assert not human.shut_out, f"a late webhook has readmitted {human}"
        assert not human.withheld, f"{human} is back after a removal"
        if not human.active:
            self.late.add(login)
        self.removed.discard(login)
        self.keyed.add(login)

    def _note_ignored(self) -> None:
        gone = self.told.gone.union(self.gone())
        self.overdue |= {login for login in self.members if self.holder(login) in gone}
        self.ignored |= {login for login in self.members if self.due or not self._is_right(login)}
        for human in self.people.values():
            is_out = not self.logins_of(human) & self.members.keys()
            if is_out and self.logins_of(human) and (human.active or human in self.told.active):
                human.excuse = human.excuse or "changed_added_no_row"

    def _note_keys(self) -> None:
        for human in self.people.values():
            human.was_withheld = False
        self.overdue = {login for login in self.overdue & self.members.keys()
                        if not self.holder(login).active}
        for login in self.members.keys() - self.uncompared - self.unassigned - self.unkeyed:
            if self.holder(login).active:
                self.keyed.add(login)
                self.anonymous.discard(login)
                self.holder(login).excuse = None
                if self._is_right(login):
                    self.ignored.discard(login)

    def _has_role(self, login: int) -> bool:
        return not self.has_roles or self.members[login] in ("owner", self.holder(login).role)

    def _is_right(self, login: int) -> bool:
        return self._has_role(login) and self.tables.emails[login] == self.holder(login).email

    # --- No change may be missing ---

    def check_leavers_are_out(self, logins: set[int]) -> None:
        for login in logins & self.members.keys():
            assert self.holder(login).active, f"the leaver {self.holder(login)} has kept {login}"

    def check_settled(self, status: dict) -> None:
        """This holds after a timer, if no webhook is due and `changed` works."""
        assert not status["failing"] and not status["pending"], f"work is left: {status}"
        for login in self.members:
            self._check_settled_member(login)
        self.note_ties(is_seen=True)
        for login in self.ties:
            self._check_settled_tie(login)
        self.unassigned.clear()
        self.unkeyed.clear()
        self.listed.clear()
        for human in self.outside():
            login = self.tables.login_with(human.email)
            is_taken = login and self.holder(login) is not human
            has_returned = self.logins_of(human) & (self.keyed - self.removed)
            may_join = self.live and not is_taken
            if (has_returned or may_join) and not human.withheld:
                assert human.excuse, f"{human} is no member: {status}"
                self.grant(human.excuse)

    def _check_settled_tie(self, login: int) -> None:
        """After a release, a person who is not sent again counts as unassigned, not as a leaver."""
        is_spared = not self.live or self.tables.roles[self.org, login] == "owner"
        if is_spared and login in self.ties.overdue() - self.tied_leavers:
            self.grant("tie_lost_its_key")
        else:
            self.ties[login].outlast_run()

    def _check_settled_member(self, login: int) -> None:
        human = self.holder(login)
        if not human.assigned:
            assert login not in self.listed, f"going live has not removed {login}"
        elif not human.active:
            assert login in self.anonymous, f"the leaver {human} has kept {login}"
            self.grant("leaver_was_never_matched")
        elif login in self.ignored:
            self.grant("changed_ignored_an_update")
        else:
            assert self._has_role(login), f"{human} lacks the role {human.role}"
            # The guide renames no owner, and gives no login an email that is taken.
            if self.members[login] != "owner" and not self.is_shared(human.email):
                assert self._is_right(login), f"{login} was not renamed"

    # --- `status` names each difference, without timer or webhooks ---

    def check_status(self, status: dict) -> None:
        assert (status["state"] != "off") == self.connected, f"the state is wrong: {status}"
        if not self.connected:
            return
        assert status["checked"], f"the status is not checked: {status}"
        for login in self.members:
            self._check_named(login, status)
        for login in self.ties:
            assert str(login) in status["failing"] + status["unmanaged"], f"{login}: {status}"
        shown = {one["name"] for one in status["waiting"] + status["pending"]}
        for human in self.outside() if self.live else []:
            assert human.person.name in shown, f"{human} is missing unnamed: {status}"
        for human in map(self.people.get, shown):
            is_served = self.logins_of(human) & self.keyed & self.members.keys() and not self.due
            assert human.active and not is_served, f"{human} does not wait: {status}"

    def _check_named(self, login: int, status: dict) -> None:
        human = self.holder(login)
        is_failing, is_unmanaged = (str(login) in status[one] for one in ("failing", "unmanaged"))
        if not human.active or not self._has_role(login) and login not in self.ignored:
            is_named = is_failing or is_unmanaged and login not in self.keyed
            assert is_named, f"{login} of {human} is wrong unnamed: {status}"
        if human.active and login in self.keyed:
            assert not is_unmanaged, f"{login} of {human} is unmanaged: {status}"
            email = None if self.tables.emails[login] == human.email else human.email
            shown = status["differing"].get(str(login))
            assert shown == email or is_failing, f"{login} differs by {email}: {status}"
