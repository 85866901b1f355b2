"""The interface to the application's tables of logins and memberships."""

from abc import abstractmethod
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Protocol


@dataclass(frozen=True)
class LoginRow:
    """A login, as the application's tables have it."""

    #: The login's id. It must never be reused.
    id: object
    #: The login's email, whether or not it is verified.
    email: str | None
    #: The person's name.
    name: str | None
    #: True if the person has shown that they read this mailbox.
    verified: bool
    #: True if the login has rights over the whole application, as a superuser has.
    staff: bool
    #: The names of the login's roles, by customer. An owner has the role "owner". The login is a
    #: member of each customer in this mapping, also with an empty list, or while it is suspended.
    roles: Mapping[Any, Sequence[str]]


class LoginStore(Protocol):
    """Reads and writes the application's tables. No method decides anything.

    Each method gets the library's transaction as `db`, and the customer's id as `org`. All ids
    arrive as strings. With `AsyncMembers`, each method may be a coroutine. Test your store with
    `rollcall_client.testing.check_logins`.

    Three more methods are optional:

    - `has_seat(db, org)` returns False if the customer may get no further member.
    - `set_name(db, org, id, name)` lets names follow the provider.
    - `synced(db, org, id, person)` runs after each change of a member, for teams and profiles.
      `person` is the `Account`, or None for a leaver.
    """

    @abstractmethod
    def members(self, db: Any, org: str, ids: list[str] | None, /) -> Iterable[LoginRow]:
        """Returns the customer's members, including suspended ones.

        It must return at least those with these ids, or all if `ids` is None. Their `roles` may
        omit the other customers.
        """

    @abstractmethod
    def login(self, db: Any, org: str, id: str, /) -> LoginRow | None:
        """Returns a login with its roles at all customers.

        It returns None if the login is gone or anonymised, or if you have replaced its email.
        """

    @abstractmethod
    def holders(self, db: Any, org: str, email: str, /) -> Iterable[object]:
        """Returns the ids of all logins that have this email, or can sign in by it.

        That includes unverified emails and further addresses. The email arrives in lower case.
        """

    @abstractmethod
    def add_login(self, db: Any, org: str, email: str, name: str, /) -> object:
        """Adds a verified login without a usable password, and returns its id."""

    @abstractmethod
    def set_email(self, db: Any, org: str, id: str, email: str, /) -> object:
        """Stores the email as verified, in one write, and gives up the old one."""

    @abstractmethod
    def end_credentials(self, db: Any, org: str, id: str, /) -> object:
        """Ends whatever signs this login in by itself, and keeps mere second factors.

        That means its password, sessions, passkeys, linked sign-ins, API keys, further addresses,
        and pending resets and changes of email.
        """

    @abstractmethod
    def add_member(self, db: Any, org: str, id: str, roles: list[str], /) -> object:
        """Adds the membership, or revives a removed one. The highest role comes first."""

    @abstractmethod
    def set_roles(self, db: Any, org: str, id: str, old: list[str], new: list[str], /) -> object:
        """Writes `new` where the roles still are `old`, so that a new owner is not demoted."""

    @abstractmethod
    def remove_member(self, db: Any, org: str, id: str, /) -> object:
        """Ends the membership, which may already be gone, and its API keys at this customer.

        Both reads omit it afterwards. If you store the owner elsewhere, end that too. An owner whom
        you cannot remove stays in both reads.
        """


REQUIRED_METHODS = (
    "members",
    "login",
    "holders",
    "add_login",
    "set_email",
    "end_credentials",
    "add_member",
    "set_roles",
    "remove_member",
)
OPTIONAL_METHODS = ("has_seat", "set_name", "synced")
