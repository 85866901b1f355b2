#!/usr/bin/env python3
"""Prints who held roles at a past time, as a line of JSON for each. See docs/guides/roles.md.

    ROLLCALL_TOKEN=… holders.py DIRECTORY-URL TIME [ROLE]

TIME is in RFC 3339, or a date for the end of that day in UTC. The exit code is 1 if the events do
not cover it, and 3 if the roles of a deleted person are "unknown". That happens if the person was
deleted while active, and their last change of roles has expired. They are listed under every role.

Names may be newer or older than TIME, and an erased person has only an `id`.
"""
import json
import os
import sys
import time
from collections.abc import Iterable, Iterator
from datetime import datetime, timezone
from typing import Any
from urllib.error import HTTPError
from urllib.parse import urlencode
from urllib.request import Request, urlopen

Object = dict[str, Any]
UNKNOWN = "unknown"


def get(url: str, retries: int = 10) -> Any:
    request = Request(url)
    if token := os.environ.get("ROLLCALL_TOKEN"):
        request.add_unredirected_header("Authorization", f"Bearer {token}")
    try:
        with urlopen(request, timeout=60) as response:
            return json.load(response)
    except HTTPError as error:
        if error.code not in (429, 503) or not retries:
            raise OSError(f"{url} got {error.code}: {error.read().decode()}") from None
        time.sleep(int(error.headers.get("Retry-After", 1)))
        return get(url, retries - 1)


def pages(url: str, **query: str) -> Iterator[Object]:
    while True:
        yield (page := get(f"{url}?{urlencode(query)}"))
        if not page["more"]:
            return
        query["since"] = page["next"]


def history(url: str) -> Iterator[Object]:
    """Yields all events. Only a reader with a cursor is told of expired ones, so this takes one,
    and goes back with it. The `events.lost` from there has the time of the last expired event."""
    now = get(f"{url}/events?since=now")["next"]
    *_, oldest = pages(f"{url}/events", since=now, order="desc", type="events.lost")
    for page in pages(f"{url}/events", since=oldest["next"]):
        yield from page["events"]


def rewind(people: dict[str, Object], events: Iterable[Object], moment: datetime) -> None:
    """Turns today's people into those of the moment. A person's first change after the moment has
    the former roles. A deletion has none, so the last change before the moment counts then."""
    settled: set[str] = set()
    is_later = False
    for number, event in enumerate(events):
        kind, data = event["type"], event["data"]
        if not is_later and datetime.fromisoformat(event["timestamp"]) > moment:
            is_later = True
            if kind in ("events.lost", "directory.loaded", "directory.restored"):
                raise ValueError(f"events are missing up to {event['timestamp']} ({kind})")
        if kind == "events.lost" and number > 0:
            raise ValueError("events expired while they were read; try again")
        if not kind.startswith("user.") or (user := data["user"])["id"] in settled:
            continue
        if kind == "user.roles_changed":
            people[user["id"]] = user | {"roles": data["previous_roles" if is_later else "roles"]}
        elif kind == ("user.created" if is_later else "user.deleted"):
            people.pop(user["id"], None)
        elif kind == "user.deleted" and user.get("active") is not False:
            people.setdefault(user["id"], user | {"roles": UNKNOWN})
        else:
            continue
        if is_later:
            settled.add(user["id"])


def main(url: str, when: str, role: str = "") -> int:
    moment = datetime.fromisoformat(when + "T23:59:59.999Z" if len(when) == 10 else when)
    if not moment.tzinfo or moment > datetime.now(timezone.utc):
        raise ValueError(f"{when} must be a past day, or a past time with its zone")
    # The events are read after the list, so they also undo what changes while it is read.
    people = {one["user"]["id"]: one["user"] | {"roles": one["roles"]}
              for page in pages(f"{url}/access-list") for one in page["users"]}
    rewind(people, history(url), moment)
    if any(person["roles"] is None for person in people.values()):
        raise ValueError("the directory's roles did not apply yet at that time")
    holders = [person for person in people.values() if person["roles"]
               and (not role or person["roles"] == UNKNOWN or role in person["roles"])]
    for person in sorted(holders, key=lambda person: int(person["id"])):
        print(json.dumps({name: value for name, value in person.items() if name != "active"}))
    if not holders:
        print(f"holders.py: nobody held {role or 'a role'}", file=sys.stderr)
    return 3 if any(person["roles"] == UNKNOWN for person in holders) else 0


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1].rstrip("/"), *sys.argv[2:]) if len(sys.argv) in (3, 4)
                 else __doc__)
    except (OSError, ValueError) as failure:
        sys.exit(f"holders.py: {failure}")
