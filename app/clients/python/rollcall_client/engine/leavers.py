"""Fetches recent leavers directly from Rollcall when webhooks queue up.

A change to a large group causes one event per member, and a later deactivation would otherwise wait
behind all of them.
"""

from collections.abc import Sequence
from dataclasses import replace

from ..http.api import Api, path_of
from ..rules.messages import (
    Found,
    GroupDeleted,
    Json,
    MemberAdded,
    MemberRemoved,
    Message,
    UserErased,
    UserEvent,
    parse_user,
)
from ..rules.steps import Leave
from ..storage.scope import concerns_everybody
from .writer import Writer

NEWEST_LEAVERS = "events?type=user.deactivated,user.deleted&order=desc&limit=100"

#: A webhook with this many messages suggests that more events are queued behind it.
_LONG_BATCH = 50


def is_leaving(message: Message) -> bool:
    if isinstance(message, UserEvent):
        return message.type in ("user.deactivated", "user.deleted") and not message.withdrawn
    return isinstance(message, UserErased)


def may_lead_queue(messages: list[Message], provision: bool) -> bool:
    """Returns True if many more events may be queued in Rollcall behind these messages."""
    if len(messages) >= _LONG_BATCH:
        return True
    # Do not fetch further leavers if this webhook already contains one, because the extra request
    # would delay that deactivation.
    if not provision or any(map(is_leaving, messages)):
        return False
    last = messages[-1]
    if isinstance(last, UserEvent):
        return last.type == "user.roles_changed"
    return isinstance(last, (MemberAdded, MemberRemoved))


def fetch_leavers(api: Api, customer: str, messages: list[Message]) -> list[Found]:
    """Fetches the leavers whose events come after these messages.

    If the request fails, the list is empty. That is safe, because their webhooks will still arrive.
    """
    page = api.try_request("GET", f"{path_of(customer)}/{NEWEST_LEAVERS}") or {}
    return leavers_after(messages[-1].sequence, page.get("events", []))


def leavers_after(sequence: int, events: Sequence[Json]) -> list[Found]:
    return [
        Found(replace(parse_user(event["data"]["user"]), active=False), event["sequence"])
        for event in events
        if event["sequence"] > sequence and event["type"] != "events.lost"
        if not event["data"].get("withdrawn")
    ]


def put_leavers_first(writer: Writer, messages: list[Message], ahead: list[Found]) -> None:
    """Skips previously queued work if this webhook deactivates somebody.

    The deactivation then commits sooner. The next webhook or `catch_up` does the skipped work.
    """
    if not writer.app.features.provision or not writer.copy:
        return
    has_leaver = ahead or any(map(is_leaving, messages))
    writer.copy.allowance.left -= len(ahead)
    writer.copy.allowance.covers_stored = not has_leaver or any(map(_needs_backlogs, messages))


def _needs_backlogs(message: Message) -> bool:
    """Returns True if applying the message adds work to the queues in the database.

    The same transaction must then process the queues, or the message's effect would be delayed.
    """
    return isinstance(message, GroupDeleted) or concerns_everybody(message)


def close_leavers(writer: Writer, leavers: list[Found]) -> None:
    """Deactivates the leavers' accounts before their webhooks arrive, newest event first."""
    writer.store.preload([("user_id", leaver.user.id) for leaver in leavers])
    for leaver in leavers:
        writer.take(Leave(leaver))
