"""The plain model: a directory is a dict of rows, and its events follow from their changes."""
from typing import Callable, NamedTuple

from scim import ENTERPRISE, Object

# The key of a user or group is its id, and the value its attributes. A membership is "g1/7": {}.
# Where roles apply, each user also has a row such as "roles of 7": {"roles": ["admin"]}.
Rows = dict[str, Object]
Changes = dict[str, Object | None]  # None removes the row.


class Event(NamedTuple):
    type: str
    key: str = ""
    value: Object | None = None  # of the row after the event
    previous_roles: list[str] | None = None
    live: bool | None = None
    warning: Object | None = None
    withdrawn: bool = False


def kind_of(key: str) -> str:
    return "member" if "/" in key else {"g": "group", "r": "roles"}.get(key[:1], "user")


def roles_row(user: str, roles: list[str] | None) -> tuple[str, Object | None]:
    return f"roles of {user}", {"roles": roles} if roles is not None else None


def attributes_of(resource: Object) -> Object:
    return {name: value for name, value in resource.items()
            if name not in ("schemas", "id", "meta", "groups", "members")}


def without_key(row: Object) -> Object:
    return {name: value for name, value in row.items() if name != "externalId"}


def rows_of_lists(get: Callable[[str], Object]) -> Rows:
    """`get` answers a path of SCIM."""
    rows = {}
    for path in ("/Users", "/Groups"):
        for one in get(path + "?count=1000").get("Resources", []):
            rows[one["id"]] = attributes_of(one)
            rows |= {f"{one['id']}/{member['value']}": {} for member in one.get("members", [])}
    return rows


def without_managers(row: Object | None, erased: dict[str, str]) -> Object | None:
    """Returns the row as it is once these users are erased."""
    manager = (row or {}).get(ENTERPRISE, {}).get("manager", {}).get("value")
    if manager not in erased:
        return row
    return row | {ENTERPRISE: row[ENTERPRISE] | {"manager": {"value": manager}}}


def store(rows: Rows, key: str, value: Object | None) -> None:
    if value is None:
        rows.pop(key, None)
        rows.pop(f"roles of {key}", None)
    else:
        rows[key] = value


def apply(rows: Rows, changes: Changes, withdrawn: str = "") -> list[Event]:
    """Changes the rows, and returns the events that this must cause, in any order."""
    removed = {key for key, value in changes.items() if value is None}
    ended = dict.fromkeys(key for key in rows if removed and removed.intersection(key.split("/")))
    events = []
    for key, new in (changes | ended).items():
        old, kind = rows.get(key), kind_of(key)
        if old == new:
            continue
        if kind == "member":
            kind, verb = "group", "member_added" if old is None else "member_removed"
        elif old is None or new is None:
            verb = "created" if old is None else "deleted"
        elif old.get("active") != new.get("active"):
            verb = "reactivated" if new["active"] else "deactivated"
        else:
            verb = "updated"
        events.append(Event(f"{kind}.{verb}", key, new, withdrawn=key == withdrawn and new is None))
        store(rows, key, new)
    return events


def event_of(message: Object) -> Event:
    """Reads an event of /events or of a webhook. That of an erased user has no value."""
    name, data = message["type"], message["data"]
    key = "/".join(data[part]["id"] for part in ("group", "member", "user") if part in data)
    if name == "user.roles_changed":
        assert data["roles"] is not None, message
        return Event(name, *roles_row(key, data["roles"]), data["previous_roles"])
    if name == "directory.live":
        return Event(name, live=data["live"])
    if "warning" in data:
        return Event(name, warning=data["warning"])
    if data.get("withdrawn"):
        assert "@" not in str(data) and not data.get("erased"), message
        return Event(name, key, withdrawn=True)
    if "resource" in data and not name.endswith(".deleted"):
        return Event(name, key, attributes_of(data["resource"]))
    return Event(name, key, {} if name == "group.member_added" else None)


def check_rows(actual: Rows, expected: Rows, where: str) -> None:
    for key in sorted(actual.keys() | expected.keys()):
        assert actual.get(key) == expected.get(key), \
            f"{where}: {key} is {actual.get(key)!s:.500}, in the model {expected.get(key)!s:.500}"
