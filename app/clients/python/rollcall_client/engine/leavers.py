"""Looks ahead for leavers whose webhooks wait behind many other events.

A change of a large group causes an event for each member, which would delay a deactivation.
"""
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
    """Returns True if many events may wait behind these messages."""
    if len(messages) >= _LONG_BATCH:
        return True
    # Do not look ahead if this webhook has a leaver, because the request would delay that removal.
    if not provision or any(map(is_leaving, messages)):
        return False
    last = messages[-1]
    if isinstance(last, UserEvent):
        return last.type == "user.roles_changed"
    return isinstance(last, (MemberAdded, MemberRemoved))


def fetch_leavers(api: Api, customer: str, messages: list[Message]) -> list[Found]:
    """Returns the leavers whose events come after these messages.

    It returns nobody if the request fails, because those events will follow anyway.
    """
    page = api.try_request("GET", f"{path_of(customer)}/{NEWEST_LEAVERS}") or {}
    return leavers_after(messages[-1].sequence, page.get("events", []))


def leavers_after(sequence: int, events: list[Json]) -> list[Found]:
    return [
        Found(replace(parse_user(event["data"]["user"]), active=False), event["sequence"])
        for event in events
        if event["sequence"] > sequence and event["type"] != "events.lost"
        if not event["data"].get("withdrawn")
    ]


def put_leavers_first(writer: Writer, messages: list[Message], ahead: list[Found]) -> None:
    """Postpones the stored backlogs if this webhook has a leaver, so that it commits sooner."""
    if not writer.app.features.provision or not writer.copy:
        return
    has_leaver = ahead or any(map(is_leaving, messages))
    writer.copy.allowance.left -= len(ahead)
    writer.copy.allowance.covers_stored = not has_leaver or any(map(_needs_backlogs, messages))


def _needs_backlogs(message: Message) -> bool:
    """Returns True if this message does its own work through the stored backlogs."""
    return isinstance(message, GroupDeleted) or concerns_everybody(message)


def close_leavers(writer: Writer, leavers: list[Found]) -> None:
    """Deactivates the leavers' accounts ahead of their webhooks, newest event first."""
    writer.store.preload([("user_id", leaver.user.id) for leaver in leavers])
    for leaver in leavers:
        writer.take(Leave(leaver))
