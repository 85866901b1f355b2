"""Builds the pages of the fake server's events and of its change feed."""

from collections.abc import Iterable

from ..http.api import Json
from .directory import Directory


def list_events(directories: Iterable[Directory], query: dict[str, str]) -> Json:
    """Returns a page of events. A cursor is the `index` of the last event that was read."""
    events = [event for directory in directories for event in directory.events]
    since = query.get("since")
    if since == "now":
        since = str(max((event["index"] for event in events), default=0))
    sign = -1 if query.get("order") == "desc" else 1
    events.sort(key=lambda event: sign * event["index"])
    if since:
        events = [one for one in events if sign * one["index"] > sign * int(since)]
    if "type" in query:
        events = [one for one in events if one["type"] in query["type"].split(",")]
    page = events[: int(query.get("limit", 1000))]
    cursor = str(page[-1]["index"]) if page else since or "0"
    return {"events": page, "next": cursor, "more": len(page) < len(events)}


def list_changes(directory: Directory) -> Json:
    """Returns the whole directory, as `/changes?view=scim` does without a cursor."""
    users = [
        {"type": "User", "id": one.id, "resource": one.resource()} for one in directory.users()
    ]
    groups = [
        {"type": "Group", "id": one.id, "resource": one.summary()} for one in directory.groups()
    ]
    members = [
        {"type": "Member", "group": group.id, "id": member}
        for group in directory.groups()
        for member in group.members
    ]
    return {"changes": [*users, *groups, *members], "more": False}
