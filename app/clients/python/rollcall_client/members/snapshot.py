"""Copies a whole directory, for when events cannot bring the local copy up to date.

A snapshot joins three of Rollcall's lists, and is applied as the pages and the end of a sync. If
the directory changes while they are read, they show no state that ever existed, so they are
discarded.

A large directory takes several runs. Each run reads a new snapshot, and continues after the last
item that was applied. Events keep the earlier items up to date, as they do during a webhook's sync.
"""

import time
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import batched
from typing import Literal, NamedTuple

from ..customers.connect import sequence_of
from ..customers.forget import is_unknown
from ..engine.engine import Engine
from ..engine.writer import Writer
from ..errors import Unavailable
from ..http.api import path_of
from ..provisioning.copy import copied_users
from ..provisioning.groups import copied_groups
from ..rules.messages import Json
from ..storage.wanted_copy import WantedCopy, advance_copy, read_wanted_copy, want_copy
from .feed import MESSAGES_PER_TRANSACTION, Deliver, applied_sequence

_USERS_PER_PAGE = 1000
#: The lists of a sync's page, in the order in which a sync fills them.
_LISTS = ("users", "groups", "members")


class _Item(NamedTuple):
    #: Sorts the items in the same way in every snapshot.
    key: str
    kind: Literal["users", "groups", "members"]
    data: Json


class _Snapshot(NamedTuple):
    sequence: int
    directory: Json
    items: list[_Item]


def want_copy_if_incomplete(writer: Writer, directory: Json) -> None:
    """Has the job copy a directory that was filled before `connect`.

    An unfinished copy begins again, because `connect` may have emptied the local copy.
    """
    store = writer.store
    lacks_users = len(copied_users(store).all()) < directory.get("users", 0)
    lacks_groups = len(copied_groups(store).all()) < directory.get("groups", 0)
    if lacks_users or lacks_groups or read_wanted_copy(store):
        want_copy(store)


def copy_directory(engine: Engine, deliver: Deliver, deadline: float) -> None:
    """Makes the wanted copy. It stays wanted if a later run must continue or repeat it."""
    began = time.monotonic()
    with engine.store.sql.committing():
        wanted = read_wanted_copy(engine.store)
    if not wanted:
        return
    snapshot = _read(engine, applied_sequence(engine))
    if not snapshot:
        return
    begun = _begin(wanted, snapshot.sequence)
    if not _advance(engine, wanted, begun):
        return
    # Reading a huge directory may use up the time. Apply it for as long again, so that it advances.
    deadline = max(deadline, 2 * time.monotonic() - began)

    def send(kind: str, data: Json) -> None:
        address = {"directory": engine.customer, "sequence": snapshot.sequence}
        deliver({"type": kind, **address, "data": data})

    after = begun.after
    left = (item for item in snapshot.items if item.key > begun.after)
    for count, items in enumerate(batched(left, MESSAGES_PER_TRANSACTION)):
        # If a webhook has overtaken the snapshot, the receiver would drop the page.
        is_overtaken = applied_sequence(engine) != snapshot.sequence
        if is_overtaken or (count and time.monotonic() > deadline):
            _advance(engine, begun, replace(begun, after=after))
            return
        send("sync.page", _page_of(items))
        after = items[-1].key
    status = {name: snapshot.directory[name] for name in ("live", "warnings")}
    send("sync.finished", {"from": begun.start, **status})
    _advance(engine, begun, None)


def _begin(wanted: WantedCopy, sequence: int) -> WantedCopy:
    """`connect` can lower the sequence number, and a higher `dropped` would block the end."""
    if wanted.start is not None and wanted.start <= sequence:
        return wanted
    return WantedCopy(wanted.mark, min(wanted.dropped, sequence - 1), start=sequence)


def _advance(engine: Engine, old: WantedCopy, new: WantedCopy | None) -> bool:
    def advance(writer: Writer) -> bool:
        # `forget` may have just deleted the customer. Taking the lock has then created a blank row.
        if is_unknown(writer.customer):
            writer.store.delete_customer()
        return advance_copy(writer.store, old, new)

    with engine.store.sql.committing():
        return engine.write_batch(advance)


def _page_of(items: Sequence[_Item]) -> Json:
    return {kind: [item.data for item in items if item.kind == kind] for kind in _LISTS}


def _read(engine: Engine, sequence: int) -> _Snapshot | None:
    """Reads the directory as of this sequence number. Returns None if it has changed since."""
    changes = [
        one for one in _read_pages(engine, "changes?view=scim", "changes") if not one.get("deleted")
    ]
    resources = {one["id"]: one["resource"] for one in changes if one["type"] == "User"}
    active = {
        one["user"]["id"]: one for one in _read_pages(engine, "access-list?limit=1000", "users")
    }
    inactive = _read_inactive(engine, len(resources) - len(active))
    directory = engine.api.request("GET", path_of(engine.customer))
    if sequence_of(engine) != sequence:
        return None
    # The end of a sync removes everybody whom its pages have omitted.
    if len(resources) != directory["users"] or resources.keys() != active.keys() | inactive.keys():
        raise Unavailable(f"Rollcall's lists of the users of {engine.customer} disagree.")

    uses_roles = any(one.get("roles") is not None for one in active.values())
    items = []
    for id, resource in resources.items():
        person = active.get(id) or _as_person(resource, inactive[id], uses_roles)
        items.append(_Item(_key_of(0, id), "users", person | {"resource": resource}))
    for one in changes:
        if one["type"] == "Group":
            items.append(_Item(_key_of(1, one["id"]), "groups", {"group": one["resource"]}))
        elif one["type"] == "Member":
            membership = {"group": one["group"], "member": one["id"]}
            items.append(_Item(_key_of(2, one["group"], one["id"]), "members", membership))
    return _Snapshot(sequence, directory, sorted(items, key=lambda item: item.key))


def _key_of(rank: int, *ids: str) -> str:
    return str(rank) + "".join(id.rjust(21) for id in ids)


def _as_person(resource: Json, plain: Json, uses_roles: bool) -> Json:
    """Describes an inactive user as an event would. `plain` is the user's entry at `/users`."""
    user_name = resource["userName"]
    user = {
        "id": resource["id"],
        "active": False,
        "externalId": resource.get("externalId"),
        "userName": user_name,
        "name": plain.get("name"),
        "email": plain.get("email") or (user_name if "@" in user_name else None),
    }
    return {"user": user, "roles": [] if uses_roles else None}


def _read_pages(engine: Engine, route: str, field: str) -> Iterator[Json]:
    first = f"{path_of(engine.customer)}/{route}"
    page = engine.api.request("GET", first)
    while True:
        yield from page[field]
        if not page["more"]:
            return
        page = engine.api.request("GET", f"{first}&since={page['next']}")


def _read_inactive(engine: Engine, count: int) -> dict[str, Json]:
    """Lists the inactive users until it has this many, or no more arrive."""
    users: dict[str, Json] = {}
    first = f"{path_of(engine.customer)}/users?active=false&limit={_USERS_PER_PAGE}"
    path = first
    while len(users) < count:
        page = engine.api.request("GET", path)["items"]
        if not page or str(page[-1]["id"]) in users:
            break
        users |= {str(one["id"]): one for one in page}
        path = f"{first}&after={page[-1]['id']}"
    return users
