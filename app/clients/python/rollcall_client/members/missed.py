"""Recovers from events that the library has missed.

The receiver notes a gap when a message skips sequence numbers. That happens if events expire
unread, if an endpoint filters them out, or if Rollcall or the application's database is restored
from a backup. The job then copies the whole directory. That may take several runs, so it first
removes the leavers.
"""

from dataclasses import replace
from functools import partial

from ..customers.connect import sequence_of
from ..customers.forget import is_unknown
from ..engine.engine import Engine
from ..engine.writer import Writer
from ..errors import ApiError
from ..http.api import path_of
from ..provisioning.copy import copied_users
from ..rules import Account
from ..rules.binding import key_of, with_present_key
from ..rules.identity import fold
from ..rules.logins import is_known_only_by_email
from ..rules.messages import Found, User, parse_user
from ..rules.steps import Leave, Provide
from ..storage.gaps import Gap, note_mended, read_gaps
from ..storage.wanted_copy import want_copy
from .announcements import review_deleted_users
from .directory import find_person, has_left, list_people, read_events

_ASSIGNING = ["user.created", "user.updated", "user.reactivated"]


def mend_gaps(engine: Engine) -> None:
    """If events were missed, removes the leavers among them, and has the directory copied."""
    with engine.store.sql.committing():
        sequence = engine.store.customer().sequence
        gaps = read_gaps(engine.store)
    if not gaps.need_mending:
        return
    review_deleted_users(engine)
    if gaps.noted:
        _match_unmanaged(engine, gaps.noted)
    _close_unlisted(engine, sequence)

    def finish(writer: Writer) -> None:
        # `forget` may have just deleted the customer. Taking the lock has then created a blank row.
        if is_unknown(writer.customer):
            writer.store.delete_customer()
            return
        want_copy(writer.store)
        note_mended(writer.store, sequence)

    with engine.store.sql.committing():
        engine.write_batch(finish)


def _match_unmanaged(engine: Engine, gaps: list[Gap]) -> None:
    """Matches members to the users that the provider provisioned in the lost events.

    A copy is not enough, because it cannot match a person who has since left or changed email.
    """
    with engine.store.sql.committing():
        accounts = engine.store.all_accounts()
    unmanaged = [one for one in accounts if one.email and is_known_only_by_email(one)]
    if not unmanaged:
        return
    by_email = {fold(account.email): account for account in unmanaged}
    first_holders = {}
    for event in read_events(engine, _ASSIGNING, min(gap.first for gap in gaps)):
        user = parse_user(event["data"]["user"])
        account = by_email.get(fold(user.email)) or by_email.get(fold(user.user_name))
        if not account or not user.active or not user.external_id:
            continue
        if any(gap.first <= event["sequence"] <= gap.last for gap in gaps):
            first_holders[account.id] = Found(user, event["sequence"])
    for person in first_holders.values():
        with engine.store.sql.committing():
            engine.write_batch(partial(Writer.take, step=Provide(person)))


def _close_unlisted(engine: Engine, applied: int) -> None:
    """Deactivates the accounts of people whom the directory does not list."""
    people: dict[str, Found] = {}
    list_people(lambda path: engine.api.request("GET", path_of(engine.customer) + path), people)
    with engine.store.sql.committing():
        engine.write_batch(partial(_deactivate_copies, people=people, listed_at=applied))
    with engine.store.sql.committing():
        accounts = engine.store.all_accounts()
    for account in accounts:
        if not account.open or not account.user_id or account.user_id in people:
            continue
        if person := _confirm_leaver(engine, account, account.user_id):
            with engine.store.sql.committing():
                engine.write_batch(partial(Writer.take, step=Leave(person, missed=True)))


def _deactivate_copies(writer: Writer, people: dict[str, Found], listed_at: int) -> None:
    """Deactivates the users in the local copy whom the directory no longer lists as active.

    Otherwise the library could still create an account for a leaver. A person who is back as a new
    user has not left. The old user is then deleted, because its deactivation would remove a tied
    member.
    """
    if not writer.copy:
        return
    keys = {key_of(one.user) for one in people.values()} - {None}
    for copied in writer.copy.users.all():
        user = copied.person.user
        if not user.active or copied.person.sequence > listed_at or user.id in people:
            continue
        if key_of(with_present_key(writer.customer, user, copied.person.sequence)) in keys:
            writer.copy.delete_user(user.id)
        else:
            person = replace(copied.person, user=replace(user, active=False))
            writer.copy.users.put(user.id, replace(copied, person=person))


def _confirm_leaver(engine: Engine, account: Account, user_id: str) -> Found | None:
    """Looks up a suspected leaver in Rollcall, and returns the person if they have left.

    The lookup is needed because the person may have joined or returned since the directory was
    listed.
    """
    sequence = sequence_of(engine)
    answer = find_person(engine, user_id, account.user_key)
    if not has_left(answer):
        return None
    if isinstance(answer, Found):
        return Found(replace(answer.user, id=user_id), sequence)
    if not answer.live and _may_be_withdrawn(engine, account, user_id):
        return None  # Keep the member, because the deleted user may be only a placeholder.
    user = User(user_id, external_id=account.user_key, name=account.name, email=account.email)
    return Found(user, sequence)


def _may_be_withdrawn(engine: Engine, account: Account, user_id: str) -> bool:
    """Returns True if the missing user may be a placeholder that the library itself deleted.

    A placeholder stands for a member whom the provider has not assigned, and has no external ID. If
    a deleted user had no external ID, only the deletion event tells a placeholder from a leaver. If
    that event may have expired in Rollcall, the user could have been either.
    """
    if account.user_key:
        return False
    with engine.store.sql.committing():
        copied = copied_users(engine.store).get(user_id)
    was_assigned = copied and copied.person.user.external_id
    return not was_assigned and _has_expired(engine, account.stamp + 1)


def _has_expired(engine: Engine, sequence: int) -> bool:
    """Raises `Unavailable` without a usable answer, because a guess could remove a member."""
    try:
        oldest = engine.api.hasty().request("GET", f"{path_of(engine.customer)}/events?limit=1")
    except ApiError:
        return False
    return all(event["sequence"] > sequence for event in oldest["events"])
