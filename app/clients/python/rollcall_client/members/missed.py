"""Recovers from events that the application's database has lost.

Events are lost if that database is restored from a backup, or loses commits in a failover. Rollcall
never resends an acknowledged webhook, so a gap remains in the sequence numbers. The reconciliation
job then requests a full sync. It also deactivates the leavers directly, because the webhook
endpoint may be down, or may not have `sync` enabled.
"""

from bisect import bisect_left, bisect_right
from dataclasses import replace
from functools import partial

from ..customers.connect import sequence_of
from ..engine.engine import Engine
from ..engine.writer import Writer
from ..errors import ApiError
from ..http.api import path_of
from ..provisioning.copy import copied_users
from ..rules import Account
from ..rules.identity import fold
from ..rules.logins import is_known_only_by_email
from ..rules.messages import Found, Json, User, parse_user
from ..rules.steps import Leave, Provide
from ..storage.gaps import Gap, note_mended, read_gaps
from .announcements import review_deleted_users
from .directory import find_person, has_left, list_people, read_events
from .endpoints import endpoints_of, request_sync

_ASSIGNING = ["user.created", "user.updated", "user.reactivated"]
_LEAVING = ["user.deactivated", "user.deleted"]


def mend_gaps(engine: Engine, newest: int) -> None:
    """Recovers from lost events up to `newest`, the directory's latest sequence number."""
    # Ask Rollcall before reading the tables. In the other order, a webhook that is delivered
    # between the two reads would look lost.
    is_delivered = _is_all_delivered(engine)
    with engine.store.sql.committing():
        sequence = engine.store.customer().sequence
        noted, mended = read_gaps(engine.store)
    # Skip the gaps that an earlier run has repaired: those up to the sequence number `mended`.
    # Ignore `mended` if it is higher than the directory's latest number. That can happen if
    # Rollcall was restored from a backup on a host with a wrong clock.
    through = mended if mended is not None and mended <= newest else 0
    gaps = [gap for gap in noted if gap.last > through]
    # Also check whether the latest events are missing. A gap is normally noticed when the next
    # webhook arrives, but a quiet directory might send no further webhook.
    first = max(sequence, through) + 1
    if first <= newest and (is_delivered or _has_expired(engine, first)):
        gaps.append(Gap(first, newest))

    is_loss = bool(gaps) and not _are_explained(engine, gaps, sequence)
    may_have_leavers = is_loss or mended is None or _contain_leavers(engine, gaps)
    if may_have_leavers:
        review_deleted_users(engine)
    if is_loss:
        _match_unmanaged(engine, gaps)
    had_leavers = may_have_leavers and _close_unlisted(engine, newest)
    # Request a full sync if events were lost. Also request one if the first run after an upgrade
    # has found a leaver, because older versions of the library did not record lost events.
    if is_loss or (mended is None and had_leavers):
        request_sync(engine)
    if is_loss or noted or mended is None:
        # The sync that an earlier run requested may have arrived since `sequence` was read. If the
        # mark fell below `through`, the next run would request that sync again.
        reached = newest if is_loss else max(through, min(sequence, newest))
        with engine.store.sql.committing():
            engine.write_batch(lambda writer: note_mended(writer.store, reached))


def _is_all_delivered(engine: Engine) -> bool:
    """Returns True if no webhook is pending, and an unpaused endpoint has `sync` enabled."""
    delivery = engine.api.try_request("GET", f"{path_of(engine.customer)}/delivery")
    if not delivery or delivery["oldest_waiting"]:
        return False
    return any(one["sync"] and not one["paused"] for one in endpoints_of(engine))


def _has_expired(engine: Engine, sequence: int) -> bool:
    """Raises `Unavailable` without a usable answer, because a guess could remove a member."""
    try:
        oldest = engine.api.hasty().request("GET", f"{path_of(engine.customer)}/events?limit=1")
    except ApiError:
        return False
    return all(event["sequence"] > sequence for event in oldest["events"])


def _are_explained(engine: Engine, gaps: list[Gap], applied: int) -> bool:
    """Returns True if the events are missing only because an endpoint filters them out."""
    received = {gap.last + 1 for gap in gaps if gap.last < applied}
    for types in map(_selection_of, endpoints_of(engine)):
        # Skip an endpoint that does not subscribe to `user.created`. This library needs that event,
        # so the endpoint must belong to another application.
        if "user.created" not in types:
            continue
        sent = _find_events(engine, types, _start_of(gaps))
        if received <= sent and not _is_any_in(gaps, sent):
            return not _has_expired(engine, _start_of(gaps))
    return False


def _selection_of(endpoint: Json) -> list[str]:
    """Returns the event types that the endpoint subscribes to, except for warning events.

    Warnings are left out because the library does not always store their sequence numbers. A
    warning that arrived right after a gap in the numbers would look like a lost event.
    """
    return [one for one in endpoint.get("types") or [] if not one.startswith("directory.warning")]


def _contain_leavers(engine: Engine, gaps: list[Gap]) -> bool:
    return bool(gaps) and _is_any_in(gaps, _find_events(engine, _LEAVING, _start_of(gaps)))


def _find_events(engine: Engine, types: list[str], start: int) -> set[int]:
    """Returns the sequence numbers, from `start` on, of the events with these types."""
    return {event["sequence"] for event in read_events(engine, types, start)}


def _start_of(gaps: list[Gap]) -> int:
    return min(gap.first for gap in gaps)


def _is_any_in(gaps: list[Gap], sequences: set[int]) -> bool:
    ordered = sorted(sequences)
    return any(bisect_left(ordered, gap.first) < bisect_right(ordered, gap.last) for gap in gaps)


def _match_unmanaged(engine: Engine, gaps: list[Gap]) -> None:
    """Matches members to the users that the provider provisioned in the lost events.

    A full sync is not enough, because it cannot match a person who has since left or changed email.
    """
    with engine.store.sql.committing():
        accounts = engine.store.all_accounts()
    unmanaged = [one for one in accounts if one.email and is_known_only_by_email(one)]
    if not unmanaged:
        return
    by_email = {fold(account.email): account for account in unmanaged}
    first_holders = {}
    for event in read_events(engine, _ASSIGNING, _start_of(gaps)):
        user = parse_user(event["data"]["user"])
        account = by_email.get(fold(user.email)) or by_email.get(fold(user.user_name))
        if not account or not user.active or not user.external_id:
            continue
        if _is_any_in(gaps, {event["sequence"]}):
            first_holders[account.id] = Found(user, event["sequence"])
    for person in first_holders.values():
        with engine.store.sql.committing():
            engine.write_batch(partial(Writer.take, step=Provide(person)))


def _close_unlisted(engine: Engine, newest: int) -> bool:
    """Deactivates the accounts of people whom the directory does not list.

    Returns True if it found any.
    """
    people: dict[str, Found] = {}
    list_people(lambda path: engine.api.request("GET", path_of(engine.customer) + path), people)
    with engine.store.sql.committing():
        engine.write_batch(partial(_deactivate_copies, people=people, listed_at=newest))
    with engine.store.sql.committing():
        accounts = engine.store.all_accounts()
    has_found = False
    for account in accounts:
        if not account.open or not account.user_id or account.user_id in people:
            continue
        if person := _confirm_leaver(engine, account, account.user_id):
            with engine.store.sql.committing():
                engine.write_batch(partial(Writer.take, step=Leave(person, missed=True)))
            has_found = True
    return has_found


def _deactivate_copies(writer: Writer, people: dict[str, Found], listed_at: int) -> None:
    """Deactivates the users in the local copy whom the directory no longer lists as active.

    Otherwise the library could still create an account for a leaver.
    """
    if not writer.copy:
        return
    for copied in writer.copy.users.all():
        user = copied.person.user
        if user.active and copied.person.sequence <= listed_at and user.id not in people:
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
