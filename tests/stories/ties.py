"""Which person's departure ends an unmatched membership, for `Members` and for the mirrors.

A client ties such a member to the person who has its email, and keeps the tie when either email
changes. A story cannot always tell when the client has looked. So a tie here has all the people
whom the client may have chosen, and becomes certain once the client must have chosen one.
"""
from collections.abc import Collection, Hashable, Iterable
from dataclasses import dataclass, field
from typing import Protocol


class Person(Protocol):
    email: str
    active: bool


@dataclass
class Tie:
    people: list[Person] = field(default_factory=list)
    is_certain: bool = False
    has_lapsed: bool = False  # One of the people has been away since the last complete run.

    def note(self, email: str, people: Iterable[Person], is_seen: bool = False) -> None:
        """The member has this email now. With `is_seen`, the client must have noticed that."""
        if not self.is_certain:
            self.is_certain = self.add_holders(email, people) and is_seen
        self.note_departures()

    def add_holders(self, email: str, people: Iterable[Person]) -> bool:
        """Adds the active person with this email, or else the leavers. Returns false if none."""
        holders = [one for one in people if one.email == email]
        holders = [one for one in holders if one.active] or holders
        self.people += [one for one in holders if one not in self.people]
        return bool(holders)

    def note_departures(self) -> None:
        self.has_lapsed |= not all(one.active for one in self.people)

    @property
    def may_end(self) -> bool:
        """The member may be removed, even if the person has just returned."""
        self.note_departures()
        return self.has_lapsed

    @property
    def must_end(self) -> bool:
        return self.is_certain and not any(one.active for one in self.people)

    def outlast_run(self) -> None:
        """The member has stayed in a run without faults, so it is tied to no leaver."""
        assert not self.must_end, f"a member has outlasted {self.people}"
        self.people = [one for one in self.people if one.active]
        self.has_lapsed = False


class Ties(dict[Hashable, Tie]):
    """Has the tie of each unmatched member, by login."""

    def __missing__(self, login: Hashable) -> Tie:
        return self.setdefault(login, Tie())

    def keep_only(self, logins: Collection[Hashable]) -> None:
        for login in self.keys() - logins:
            del self[login]

    def overdue(self) -> set:
        return {login for login, tie in self.items() if tie.must_end}
