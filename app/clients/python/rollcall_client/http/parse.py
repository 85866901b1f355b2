"""Parses the JSON of responses and webhooks."""

import json
from typing import Any


def parse_json(text: bytes) -> Any:
    """Parses JSON, and replaces NUL in its string values by U+FFFD.

    PostgreSQL cannot store NUL, so a name with NUL would fail its webhook and block all later
    webhooks. An `externalId` stays as it is, because a changed external ID could match another
    person.
    """
    parsed = json.loads(text)
    return _without_nul(parsed) if rb"\u0000" in text else parsed


def _without_nul(value: Any) -> Any:
    if isinstance(value, str):
        return value.replace("\0", "\ufffd")
    if isinstance(value, list):
        return [_without_nul(item) for item in value]
    if isinstance(value, dict):
        return {
            name: member if name == "externalId" else _without_nul(member)
            for name, member in value.items()
        }
    return value
