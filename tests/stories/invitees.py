"""The random lives of invited people, for `Members` and for the mirrors.

A person outside the verified domains is invited, perhaps under the userName or as an unverified
member. Then the application may remove the person, and the provider may rename or deactivate them,
or pass the email on. A second invitation to the same address must get the documented result.
No refusal may change a login or a membership, and once everybody has left, the login must be out.
"""
from abc import ABC, abstractmethod
from random import Random
from typing import Any


class Invitees(ABC):
    """A subclass connects the story to one application, whose customer is live."""

    def __init__(self, rng: Random, provider: Any, log: list[str]) -> None:
        self.rng, self.provider, self.log = rng, provider, log

    @abstractmethod
    def sync(self) -> None:
        """Lets the client hear of all changes."""

    @abstractmethod
    def accept(self, email: str, guest: bool, confirmed: bool) -> dict:
        """Returns the `login` and the `refusal`."""

    @abstractmethod
    def add_unverified_member(self, email: str) -> None: ...

    @abstractmethod
    def remove(self, login: str) -> None: ...

    @abstractmethod
    def members(self) -> set[str]: ...

    @abstractmethod
    def tables(self) -> Any:
        """Returns all logins, with their passwords, and all memberships."""

    def tell(self, lives: int = 4) -> None:
        for _ in range(lives):
            self._live(f"i{self.rng.getrandbits(48):x}@invited.example")

    def _happens(self, event: str, chance: float = .5) -> bool:
        if happens := self.rng.random() < chance:
            self.log.append(event)
        return happens

    def _join(self, email: str) -> Any:
        person = self.provider.person("Kim Lee", email)
        self.provider.join(person)
        if self._happens("the address is only the userName"):
            self.provider.rename(person, f"{len(self.log)}.{email}")
            operation = {"op": "replace", "path": "userName", "value": email}
            self.provider._patch(f"Users/{person.id}", operation)
        self.sync()
        return person

    def _expect(self, email: str, result: str, guest: bool, confirmed: bool) -> str:
        self.log.append(f"accept {email} {guest=} {confirmed=}")
        before = self.tables()
        answer = self.accept(email, guest, confirmed)
        assert (answer["refusal"] or "ok") == result, f"{answer} instead of {result}"
        assert result == "ok" or self.tables() == before, "a refusal has changed the tables"
        return answer["login"]

    def _live(self, email: str) -> None:
        if self._happens("an unverified member"):
            self.add_unverified_member(email)
        person = self._join(email)
        people = [person]
        login = self._expect(email, "ok", guest=False, confirmed=True)
        if is_removed := self._happens("removed by hand"):
            self.remove(login)
            self.sync()
        if is_renamed := self._happens("renamed"):
            self.provider.rename(person, f"new.{email}")
            self.sync()
        if self._happens("left", .3):
            self.provider.leave(person)
            self.sync()
        if has_successor := is_renamed and self._happens("a successor"):
            people.append(self._join(email))

        guest, confirmed = self.rng.random() < .5, self.rng.random() < .5
        if person.active and has_successor:
            result = "conflict"
        elif person.active and not is_removed:
            result = "member"
        elif has_successor or person.active and not is_renamed:
            result = "ok" if confirmed else "unconfirmed"
        else:
            result = "unassigned"
        self._expect(email, result, guest, confirmed)

        for one in people:
            if one.active:
                self.provider.leave(one)
        self.sync()
        assert login not in self.members(), f"{login} has outlasted its people"
