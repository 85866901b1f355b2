"""Calls the application's `LoginStore` for one customer, and validates what it returns."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from ..options import synchronous
from .store import OPTIONAL_METHODS, REQUIRED_METHODS, LoginRow

Methods = Mapping[str, Callable[..., Any]]


def methods_of(store: object) -> Methods:
    """Returns the store's methods by name. Raises TypeError if a required one is missing."""
    found = {
        name: synchronous(f"logins.{name}", method)
        for name in REQUIRED_METHODS + OPTIONAL_METHODS
        if callable(method := getattr(store, name, None))
    }
    if missing := [name for name in REQUIRED_METHODS if name not in found]:
        raise TypeError(f"`logins` lacks these methods of `LoginStore`: {', '.join(missing)}.")
    return found


@dataclass(frozen=True)
class Login:
    """A `LoginRow` as one customer sees it."""

    id: str
    email: str | None
    name: str | None
    verified: bool
    staff: bool
    #: The roles at this customer, or None if the login is no member.
    roles: list[str] | None
    #: The roles at the other customers.
    elsewhere: dict[str, list[str]]


class Tables:
    def __init__(self, methods: Methods, db: Any, org: str) -> None:
        self._methods = methods
        self._db = db
        self._org = org

    def call(self, name: str, *arguments: object) -> Any:
        """Calls a method. An optional one that the store lacks does nothing."""
        method = self._methods.get(name)
        return method(self._db, self._org, *arguments) if method else None

    def members(self, ids: list[str] | None) -> list[Login]:
        found = [self._parse("members", row) for row in self.call("members", ids)]
        if any(login.roles is None for login in found):
            raise TypeError(f"`logins.members` must put the customer {self._org} into `roles`.")
        return found

    def login(self, id: str) -> Login | None:
        row = self.call("login", id)
        return None if row is None else self._parse("login", row)

    def holders(self, email: str) -> set[str]:
        return {_id_from("holders", id) for id in self.call("holders", email)}

    def sole(self, holders: set[str]) -> Login | None:
        """Returns the login if there is exactly one holder."""
        return self.login(min(holders)) if len(holders) == 1 else None

    def add_login(self, email: str, name: str) -> str:
        return _id_from("add_login", self.call("add_login", email, name))

    def has_seat(self) -> bool:
        return "has_seat" not in self._methods or bool(self.call("has_seat"))

    def _parse(self, method: str, row: object) -> Login:
        """A role that is text instead of a list would hide an owner, so it is refused."""
        if not isinstance(row, LoginRow):
            raise TypeError(f"`logins.{method}` must return `LoginRow`, not {type(row).__name__}.")
        if not isinstance(row.roles, Mapping) or not all(map(_is_list, row.roles.values())):
            raise TypeError(f"`logins.{method}` must map each customer to a list of roles.")
        if not isinstance(row.email, str | None):
            raise TypeError(f"`logins.{method}` must return an `email` that is text or None.")
        elsewhere = {str(org): list(roles) for org, roles in row.roles.items()}
        roles = elsewhere.pop(self._org, None)
        id = _id_from(method, row.id)
        return Login(id, row.email, row.name, bool(row.verified), bool(row.staff), roles, elsewhere)


def _is_list(roles: object) -> bool:
    return isinstance(roles, Iterable) and not isinstance(roles, str)


def _id_from(method: str, id: object) -> str:
    if id is None or id == "" or isinstance(id, tuple | list | Mapping):
        raise TypeError(f"`logins.{method}` must return the ids of logins, not {id!r}.")
    return str(id)
