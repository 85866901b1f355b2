"""Builds the fake server's list of declared attributes and managers."""

import json
from collections.abc import Sequence

from ..http.api import Json
from .directory import Directory
from .users import StoredUser

_ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
_CUSTOM = "urn:ietf:params:scim:schemas:extension:custom:2.0:User"
_ENTERPRISE_NAMES = ("department", "division", "organization", "costcenter", "employeenumber")


def list_profiles(directory: Directory, declared: Sequence[str]) -> list[Json]:
    names = [name for name in declared if name.lower() != "manager"]
    active = [user for user in directory.users() if user.active]
    by = directory.settings.get("manager_by") or "externalId"
    holders: dict[str, list[StoredUser]] = {}
    for user in active:
        value = _attribute_of(user, by) if by == "employeeNumber" else user.summary()[by]
        holders.setdefault(_comparable(value or "", by), []).append(user)

    def manager_of(user: StoredUser) -> Json | None:
        manager = _single(_field(_field(user.attributes, _ENTERPRISE), "manager"))
        sent = _text(_field(manager, "value") if isinstance(manager, dict) else manager)
        if not sent:
            return None
        found = [one for one in holders.get(_comparable(sent, by), []) if one is not user]
        return _ids_of(found[0]) if len(found) == 1 else {"id": None, "externalId": None}

    return [
        {
            **_ids_of(user),
            "attributes": {name: _attribute_of(user, name) for name in names},
            "manager": manager_of(user),
        }
        for user in active
    ]


def _ids_of(user: StoredUser) -> Json:
    return {"id": user.id, "externalId": user.key}


def _comparable(value: str, by: str) -> str:
    return value if by == "externalId" else value.lower()


def _attribute_of(user: StoredUser, name: str) -> str | None:
    extension = _ENTERPRISE if name.lower() in _ENTERPRISE_NAMES else _CUSTOM
    holder = user.attributes if name.lower() == "title" else _field(user.attributes, extension)
    return _text(_single(_field(holder, name)))


def _field(holder: object, name: str) -> object:
    """SCIM's names ignore case."""
    fields = holder.items() if isinstance(holder, dict) else []
    return next((value for key, value in fields if key.lower() == name.lower()), None)


def _single(value: object) -> object:
    return value[0] if isinstance(value, list) and len(value) == 1 else value


def _text(value: object) -> str | None:
    if isinstance(value, int | float):
        return json.dumps(value)
    return value if isinstance(value, str) else None
