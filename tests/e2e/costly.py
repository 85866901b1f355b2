"""Resources and requests that cost the most for their size. tests/bench/hostile.py uses them too.

Each function returns the attributes of a user, or a body.
"""
from typing import Any

Object = dict[str, Any]
SLOW_TO_FOLD = "\u1f82"


def patch(*operations: Object) -> Object:
    return {"Operations": list(operations)}


def roles(count: int) -> Object:
    return {"roles": [{"value": f"r{number}"} for number in range(count)]}


def valid_patch(text: str) -> Object:
    """Changes 250 elements of roles(300), each through a filter."""
    return patch(*({"op": "replace", "path": f'roles[value eq "r{number}"].display', "value": text}
                   for number in range(250)))


def many_roles() -> Object:
    return {"roles": [{"value": str(number)} for number in range(1900)]}


def refused_patch() -> Object:
    """Is too much work for many_roles(), which only applying it shows."""
    return patch({"op": "remove", "path": "roles[" + " or ".join(["type pr"] * 300) + "]"})


def nested() -> Object:
    value: list[Any] = [""] * 10500
    for _ in range(13):
        value = [value]
    return {"x": value}


def long_search(term: str = 'x eq "a"') -> Object:
    """Repeats a term that reads all of nested(), as often as a filter allows."""
    return {"filter": " or ".join([term] * (4100 // len(term + " or ")))}


def emails(stem: str) -> Object:
    """Takes 1,500 index rows."""
    return {"emails": [{"value": f"{stem}{number}"} for number in range(1500)]}


def invalid_patch() -> Object:
    """Takes the worker long to read, and is refused at its end, so it never reaches the log."""
    return patch(*({"op": "add", "value": emails(stem)} for stem in "ab"), {"op": "shuffle"})


def slow_text(stem: str) -> Object:
    return {"emails": [{"value": f"{stem}{number}" + SLOW_TO_FOLD * 80} for number in range(120)]}


def valid_search() -> Object:
    """Folds all of slow_text(), and finds nothing."""
    return {"filter": 'emails.value co "nobody"'}


def projection() -> Object:
    """Makes the worker walk through every level of nested(), for a whole page."""
    return {"count": 1000, "attributes": [f"x.a{number}" for number in range(128)]}


def members(count: int) -> list[Object]:
    return [{"value": str(number)} for number in range(1, count + 1)]


def remove_members() -> Object:
    return patch({"op": "remove", "path": "members"})


def many_names() -> Object:
    """Has 16 MB, all of which the worker reads name by name."""
    member = dict.fromkeys("abcdefghijklmnopqrstuvwxyz", 1) | {"value": ""}
    return patch({"op": "add", "value": {"members": [member] * 98_000}})
