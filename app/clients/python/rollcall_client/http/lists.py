"""Validates the lists that Rollcall returns.

A faulty proxy may answer 200 with other JSON, such as `{}`. If that passed for an empty list, the
library would overlook leavers, or take present people for leavers.
"""

import re
from collections.abc import Callable
from typing import Any
from urllib.parse import parse_qsl

_Check = Callable[[Any], bool]


def is_malformed_list(path: str, answer: Any) -> bool:
    """Returns True if a GET of this path returns a list, and `answer` lacks that list's form."""
    route, _, query = path.partition("?")
    return not _is_valid(re.sub("^/directories/[^/]+", "", route), dict(parse_qsl(query)), answer)


def _is_valid(route: str, query: dict[str, str], answer: Any) -> bool:
    match route:
        case "":
            return _has(answer) and _are_all(answer.get("warnings", []), _is_warning)
        case "/access-list":
            return _is_page(answer, query) and _are_all(answer.get("users"), _is_person)
        case "/profiles":
            return _is_page(answer, query) and _are_all(answer.get("users"), _is_profile)
        case "/events":
            return _is_page(answer, query) and _are_all(answer.get("events"), _is_event)
        case "/changes":
            return _is_page(answer, query) and _are_all(answer.get("changes"), _is_change)
        case "/scim/v2/Users":
            return _is_search_result(answer, query)
        case "/announcements" | "/users":
            return _are_all(answer, lambda one: _has(one, id=int))
        case "/domains":
            return _are_all(answer, lambda one: _has(one, name=str, verified=bool))
        case "/roles":
            return _are_all(answer, lambda one: _has(one, name=str))
    return True


def _is_page(answer: Any, query: dict[str, str]) -> bool:
    """Refuses a cursor that does not advance, because the reader would never finish."""
    if not _has(answer, more=bool):
        return False
    return not answer["more"] or (_has(answer, next=str) and answer["next"] != query.get("since"))


def _is_search_result(answer: Any, query: dict[str, str]) -> bool:
    if query.get("count") == "0":
        return _has(answer, totalResults=int)
    if _has(answer, totalResults=int) and "Resources" not in answer:
        return not answer["totalResults"]  # SCIM lets an empty result omit its list.
    return _has(answer) and _are_all(answer.get("Resources"), lambda one: _has(one, id=str))


def _is_warning(item: Any) -> bool:
    return _has(item, kind=str)


def _is_person(item: Any) -> bool:
    return _has(item, sequence=int) and _has_user(item)


def _is_profile(item: Any) -> bool:
    if not _has(item, id=str, attributes=dict) or "manager" not in item:
        return False
    users = [item] if item["manager"] is None else [item, item["manager"]]
    return all(map(_has_ids, users)) and all(map(_is_text_or_null, item["attributes"].values()))


def _has_ids(user: Any) -> bool:
    names = ("id", "externalId")
    return _has(user) and all(name in user and _is_text_or_null(user[name]) for name in names)


def _is_text_or_null(value: Any) -> bool:
    return value is None or isinstance(value, str)


def _is_change(item: Any) -> bool:
    if not _has(item, type=str, id=str):
        return False
    if item["type"] == "Member":
        return _has(item, group=str)
    return bool(item.get("deleted")) or _has(item.get("resource"), id=str)


def _is_event(item: Any) -> bool:
    if not _has(item, type=str, directory=str, sequence=int):
        return False
    return not item["type"].startswith("user.") or _has_user(item.get("data"))


def _has_user(value: Any) -> bool:
    return _has(value) and _has(value.get("user"), id=str)


def _are_all(items: Any, is_item: _Check) -> bool:
    return isinstance(items, list) and all(map(is_item, items))


def _has(value: Any, **fields: type) -> bool:
    """Returns True if the value is an object whose fields have these types."""
    if not isinstance(value, dict):
        return False
    return all(isinstance(value.get(name), kind) for name, kind in fields.items())
