"""A store for the tests that concern something else, such as a driver."""
from collections.abc import Callable, Iterable
from typing import Any

from rig import claims
from rollcall_client import LoginRow

ROLES = ["member"]


def row_of(org: str, person: str, is_member: bool = True, name: str | None = None) -> LoginRow:
    roles = {org: ROLES} if is_member else {}
    return LoginRow(person, claims(person)["email"], name, True, False, roles)


def _unexpected(*arguments: object) -> None:
    raise AssertionError(f"The store was not to be called with {arguments}.")


class SmallStore:
    """Everybody has a verified login, whose id is the person's name, such as "ann".

    `read(db)` returns the members' ids. `add(db, id)` and `remove(db, id)` change them.
    """

    def __init__(self, read: Callable[[Any], Iterable[str]], add: Callable = _unexpected,
                 remove: Callable = _unexpected) -> None:
        self._read = read
        self._add = add
        self._remove = remove

    def members(self, db: Any, org: str, ids: list[str] | None) -> list[LoginRow]:
        return [row_of(org, person) for person in self._read(db)]

    def login(self, db: Any, org: str, id: str) -> LoginRow:
        return row_of(org, id, id in self._read(db))

    def holders(self, db: Any, org: str, email: str) -> list[str]:
        return [email.partition("@")[0]]

    def end_credentials(self, db: Any, org: str, id: str) -> None:
        """These logins have none."""

    def add_member(self, db: Any, org: str, id: str, roles: list[str]) -> None:
        self._add(db, id)

    def remove_member(self, db: Any, org: str, id: str) -> None:
        self._remove(db, id)

    add_login = set_email = set_roles = staticmethod(_unexpected)
