"""Tests that an application's `LoginStore` does what the library's rules rely on."""
from collections.abc import Callable, Sequence
from functools import partial
from secrets import token_hex
from typing import Any, TypeVar

from ..aio import AsyncMembers, _call, _with_db
from ..http.api import CustomerId, name_of
from ..logins.tables import Login, Tables
from ..members.members import Members

_T = TypeVar("_T")


def check_logins(
    members: Members,
    db: Any,
    *,
    customers: Sequence[CustomerId],
    sign_up: Callable[[str], object],
    signs_in: Callable[[str], object],
) -> None:
    """Exercises the nine methods of the option `logins`. It needs no server, and leaves rows.

    Each call runs in a transaction of its own, as in the library. The check cannot tell whether
    `staff` is right, and tests only the credentials that `signs_in` tries.

    Args:
        members: Your `Members` object.
        db: A connection to your test database.
        customers: The ids of two customers.
        sign_up: `sign_up(email)` runs your ordinary sign-up with a password, follows no link in a
            mail, and returns the login's id.
        signs_in: `signs_in(id)` returns True if that password still signs the login in.

    Raises:
        AssertionError: A method is wrong. The message names it.
    """
    if len({name_of(customer) for customer in customers}) != 2:
        raise ValueError("Set `customers` to the ids of two different customers.")
    check = _Check(members, db, *map(name_of, customers))
    ann = str(sign_up(check.email("Ann")))
    bob = str(sign_up(check.email("bob")))
    _require(signs_in(ann) and signs_in(bob), "`signs_in` must accept a new sign-up.")
    check.sign_ups(ann, bob)
    check.memberships(ann, bob)
    check.changes_of_roles(ann, bob)
    check.write("end_credentials", ann)
    _require(not signs_in(ann), "`end_credentials` must end the login's password.")
    _require(signs_in(bob), "`end_credentials` must leave other logins alone.")
    check.changes_of_email(ann, bob)
    check.removals(ann, bob)
    check.new_logins()
    check.unusual_roles(bob)


async def check_logins_async(
    members: AsyncMembers,
    db: Any,
    *,
    customers: Sequence[CustomerId],
    sign_up: Callable[[str], object],
    signs_in: Callable[[str], object],
) -> None:
    """Works like `check_logins`, for `AsyncMembers`. Both functions may be coroutines."""
    await _with_db(check_logins)(
        members,
        db,
        customers=customers,
        sign_up=partial(_call, sign_up),
        signs_in=partial(_call, signs_in),
    )


def _require(holds: object, message: str) -> None:
    if not holds:
        raise AssertionError(message)


class _Check:
    def __init__(self, members: Members, db: Any, org: str, other: str) -> None:
        self._rules = members._require_logins()
        self._sql = members.rollcall._sql(db)
        self._org = org
        self._other = other
        self._suffix = token_hex(4)
        self._high = self._rules.roles[:1]
        self._low = self._rules.roles[1:][-1:] or [self._rules.guest]

    def email(self, name: str) -> str:
        return f"{name}.{self._suffix}@check.example"

    def write(self, method: str, *arguments: object, org: str = "") -> None:
        def call(tables: Tables) -> None:
            tables.call(method, *arguments)

        self._run(method, call, org)

    def sign_ups(self, ann: str, bob: str) -> None:
        login = self._login(ann)
        _require(login.id == ann, "`login` must return the login with the given id.")
        _require(not login.verified, "`login` must not call a mere sign-up verified.")
        _require(login.roles is None, "`login` must not call a mere sign-up a member.")
        holders = self._holders("ann")
        _require(ann in holders, "`holders` must find the unverified sign-up of Ann@ for ann@.")
        _require(bob not in holders, "`holders` must not find a login with another email.")
        if ann.isdecimal():
            unknown = self._run("login", lambda tables: tables.login(str(2**31 - 1)))
            _require(unknown is None, "`login` must return None for an unknown id.")

    def memberships(self, ann: str, bob: str) -> None:
        self.write("add_member", ann, self._low)
        self.write("add_member", bob, self._low)
        self.write("add_member", ann, self._low, org=self._other)
        login = self._login(ann)
        _require(login.roles == self._low, "`add_member` must store the roles that `login` reads.")
        _require(
            login.elsewhere == {self._other: self._low},
            "`login` must return the roles at all customers.",
        )
        listed = self._members()
        _require({ann, bob} <= listed.keys(), "`members` must return all members.")
        _require(listed[ann].roles == self._low, "`members` must return each member's roles.")
        _require(listed[ann].email == login.email, "`members` must return each member's email.")
        _require(not listed[ann].verified, "`members` must not call a mere sign-up verified.")
        _require(ann in self._members([ann]), "`members` must return the members with the ids.")
        _require(
            bob not in self._members(org=self._other),
            "`members` must not return another customer's members.",
        )

    def changes_of_roles(self, ann: str, bob: str) -> None:
        self.write("set_roles", ann, self._high, self._high)
        _require(
            self._login(ann).roles == self._low,
            "`set_roles` must write only where the roles still are `old`.",
        )
        self.write("set_roles", ann, self._low, self._high)
        login = self._login(ann)
        _require(login.roles == self._high, "`set_roles` must write the new roles.")
        _require(
            login.elsewhere == {self._other: self._low} and self._login(bob).roles == self._low,
            "`set_roles` must change only one membership.",
        )

    def changes_of_email(self, ann: str, bob: str) -> None:
        self.write("set_email", ann, self.email("anna"))
        login = self._login(ann)
        _require(login.email == self.email("anna"), "`set_email` must store the email.")
        _require(login.verified, "`set_email` must mark the email as verified.")
        _require(self._members()[ann].verified, "`members` must call a verified email verified.")
        _require(ann in self._holders("anna"), "`holders` must find a verified email.")
        _require(ann not in self._holders("ann"), "`set_email` must give up the old email.")
        _require(not self._login(bob).verified, "`set_email` must change only one login.")

    def removals(self, ann: str, bob: str) -> None:
        for _ in range(2):  # The membership may already be gone.
            self.write("remove_member", ann)
            login = self._login(ann)
            _require(
                login.roles is None and ann not in self._members(),
                "`remove_member` must end the membership, so that `login` and `members` omit it.",
            )
        _require(
            login.elsewhere and bob in self._members(),
            "`remove_member` must end only one membership.",
        )
        self.write("add_member", ann, self._low)
        _require(
            self._login(ann).roles == self._low and ann in self._members(),
            "`add_member` must bring a removed member back, with the new roles.",
        )

    def new_logins(self) -> None:
        id = self._run("add_login", lambda tables: tables.add_login(self.email("cy"), "Cy"))
        _require(id in self._holders("cy"), "`add_login` must add a login, and return its id.")
        login = self._login(id)
        _require(login.verified, "`add_login` must add a verified login.")
        _require(login.roles is None, "`add_login` must add no membership.")

    def unusual_roles(self, bob: str) -> None:
        """A store may refuse these roles, but one that accepts them must read them back."""
        if self._joins_with(bob, [self._rules.guest]):
            _require(
                self._members()[bob].roles == [self._rules.guest],
                "`add_member` must store the guests' role, and `members` must return it.",
            )
        if self._joins_with(bob, []):
            roles = self._login(bob).roles
            _require(roles is not None, "`login` must return a membership without roles.")
            self.write("set_roles", bob, roles, self._high)
            _require(
                self._login(bob).roles == self._high,
                "`set_roles` must give roles to a member who has none.",
            )

    def _joins_with(self, id: str, roles: list[str]) -> bool:
        self.write("remove_member", id)
        try:
            self.write("add_member", id, roles)
        except AssertionError:
            return False
        _require(id in self._members(), f"`members` must return a member with the roles {roles}.")
        return True

    def _login(self, id: str) -> Login:
        login = self._run("login", lambda tables: tables.login(id))
        if not login:
            raise AssertionError("`login` must return a login that exists.")
        return login

    def _members(self, ids: list[str] | None = None, org: str = "") -> dict[str, Login]:
        found = self._run("members", lambda tables: tables.members(ids), org)
        return {login.id: login for login in found}

    def _holders(self, name: str) -> set[str]:
        return self._run("holders", lambda tables: tables.holders(self.email(name)))

    def _run(self, method: str, call: Callable[[Tables], _T], org: str = "") -> _T:
        try:
            with self._sql.committing():
                return call(self._rules.tables(self._sql.db, org or self._org))
        except Exception as error:
            raise AssertionError(f"`{method}` has raised {error!r}.") from error
