"""Ties a member who is matched to nobody to the person who has that member's email.

Anybody can sign up with any email, so only a verified email matches a member to a person. But the
member may well be that person, and must then lose access when the person leaves. So a *tie* only
takes: it gives no role, no new email, and no membership to a person who returns.

A tie names a user, and so outlasts a change of either email. It ends when the member is matched or
gone, or when the directory is replaced.
"""

from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass, replace
from functools import cached_property
from typing import NamedTuple

from .binding import with_present_key
from .draft import Draft
from .identity import hash_key
from .logins import close_second_login, hash_email, note
from .messages import Found, Json, User
from .records import Customer
from .steps import Listed


@dataclass(frozen=True)
class Tie:
    """A tie has only ids and hashes, so erasing its user leaves no personal data in it."""

    #: The member's id.
    login: str
    #: The user whom the member follows, or None if the member is tied to nobody.
    user_id: str | None = None
    #: A hash of that user's external ID, or None if the user has lost it.
    key_hash: str | None = None
    #: For a member who is tied to nobody, a hash of the email that no deleted user had.
    email_hash: str | None = None

    def to_json(self) -> Json:
        return asdict(self)


class Unmatched(NamedTuple):
    """A member who is matched to no assigned person."""

    login: str
    #: The lower-case email by which the member can be tied, or "".
    email: str
    #: True for an owner or a guest.
    keep: bool
    #: True if the member is linked to an unassigned user, such as a placeholder.
    has_user: bool


class People:
    """Finds the person for a member among these users. Of two with one id, the later one counts."""

    def __init__(self, customer: Customer, people: Iterable[Found]) -> None:
        self._customer = customer.name
        self.users = {
            one.user.id: with_present_key(customer, one.user, one.sequence) for one in people
        }

    def holder_of(self, email: str) -> User | None:
        """Returns the assigned person who has this lower-case address.

        An active person is preferred, then the email to the userName, and then the lowest id. A
        person who has left counts only by email.
        """
        return self._holders.get(email)

    def follow(self, member: Unmatched, tie: Tie) -> Tie:
        """Returns the tie as it is now. It ties an untied member only to an active person."""
        user = self.users.get(tie.user_id or "")
        key_hash = self._hash_of(user) if user else tie.key_hash
        if not key_hash:
            holder = self.holder_of(member.email)
            user = holder if holder and holder.active else user
        elif not user or not user.active:
            # A person who was deleted may be back, as a new user with the same external ID.
            user = self._active_by_key.get(key_hash, user)
        return self._tie_to(member, user) if user else tie

    def follow_or_find_leaver(self, member: Unmatched, tie: Tie) -> Tie:
        """Like `follow`, but also ties an untied member to a person who has already left."""
        tie = self.follow(member, tie)
        leaver = None if tie.user_id or member.has_user else self.holder_of(member.email)
        return self.follow(member, self._tie_to(member, leaver)) if leaver else tie

    def is_deactivated(self, member: Unmatched, tie: Tie) -> bool:
        """Returns True if the tied user is inactive, and the member must therefore go."""
        user = self.users.get(tie.user_id or "")
        return bool(user and not user.active and not self.spares(member, tie))

    def spares(self, member: Unmatched, tie: Tie) -> bool:
        """A new provider may merely skip a user. Owners and guests outlast that."""
        user = self.users.get(tie.user_id or "")
        return bool(member.keep and user and not user.external_id)

    def lacks(self, tie: Tie) -> bool:
        return bool(tie.user_id) and tie.user_id not in self.users

    def tie_to_nobody(self, member: Unmatched) -> Tie:
        return Tie(member.login, email_hash=hash_email(self._customer, member.email))

    def _tie_to(self, member: Unmatched, user: User) -> Tie:
        return Tie(member.login, user.id, self._hash_of(user))

    def _hash_of(self, user: User) -> str | None:
        return hash_key(self._customer, user.external_id) if user.external_id else None

    @cached_property
    def _active_by_key(self) -> dict[str | None, User]:
        return {self._hash_of(user): user for user in self.users.values() if user.active}

    @cached_property
    def _holders(self) -> dict[str, User]:
        assigned = [user for user in self.users.values() if user.external_id]
        assigned.sort(key=lambda user: int(user.id))
        addresses = [(user.email, user) for user in assigned if user.active]
        addresses += [(user.user_name, user) for user in assigned if user.active]
        addresses += [(user.email, user) for user in assigned if not user.active]
        return {address.lower(): user for address, user in reversed(addresses) if address}


def has_left(member: Unmatched, tie: Tie, known: People, active: People) -> bool:
    """Returns True if the directory, whose active people are `active`, lacks the member's person.

    `known` has the people of whom the library has heard, which may not include the newest.
    """
    if not tie.user_id and active.holder_of(member.email):
        return False
    tie = known.follow_or_find_leaver(member, tie)
    return not known.spares(member, tie) and active.lacks(active.follow(member, tie))


def with_leavers(people: list[Found], leavers: Sequence[Found]) -> list[Found]:
    """Adds the inactive users of events, which come newest first, to the people.

    The events of an erased user have only its id, so that user is taken from `people`. Any other
    event without an external ID shows no assigned person's departure.
    """
    erased = {one.user.id for one in leavers if not one.user.user_name}
    gone = [one for one in people if one.user.id in erased]
    gone = [replace(one, user=replace(one.user, active=False)) for one in gone]
    return [*people, *gone, *(one for one in reversed(leavers) if one.user.external_id)]


def expel(draft: Draft, step: Listed) -> None:
    """Removes a member who follows no user of its own, because its person has left.

    The login may be a stranger's, who must not come back with the leaver. So the account gets no
    link to the leaver, and loses a link to a placeholder. The hash of `step.email` stays, so that
    the next person with that email needs a confirmed invitation.
    """
    account = draft.with_id(step.account)
    if not account:
        return
    note(draft, step)
    draft.customer.had_owner |= account.keep
    close_second_login(draft, account)
    account.marked_hash = None
    account.owed = True
    if not account.user_key:
        account.user_id = None
        account.former_ids = []
