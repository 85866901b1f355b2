"""Reads and checks ROLLCALL_MEMBERS, the dotted path of the application's `Members` object."""

# mypy: disable-error-code="import, misc"
from django.conf import settings
from django.core import checks
from django.core.exceptions import ImproperlyConfigured
from django.db import connections
from django.utils.module_loading import import_string

from ..members.members import Members
from .tables import VENDORS

_UNSET = 'Set ROLLCALL_MEMBERS to the path of your Members object, such as "shop.members.members".'


def load_members() -> Members:
    path = getattr(settings, "ROLLCALL_MEMBERS", None)
    if not path:
        raise ImproperlyConfigured(_UNSET)
    try:
        members = import_string(path)
    except Exception as error:
        raise ImproperlyConfigured(f"ROLLCALL_MEMBERS cannot import {path}: {error!r}") from error
    if not isinstance(members, Members):
        raise ImproperlyConfigured(f"ROLLCALL_MEMBERS names {path}, which is no Members object.")
    return members


def check_setting(**_: object) -> list[checks.CheckMessage]:
    """Checks ROLLCALL_MEMBERS for Django's system check.

    A missing URL or token is only a warning, because builds and tests run without those environment
    variables.
    """
    if not getattr(settings, "ROLLCALL_MEMBERS", None):
        return [checks.Warning(_UNSET, id="rollcall_client.W001")]
    try:
        missing = load_members()._missing_arguments
    except ImproperlyConfigured as error:
        return [checks.Error(str(error), id="rollcall_client.E001")]
    if not any(db.vendor in VENDORS for db in connections.all()):
        return [checks.Warning("Rollcall needs PostgreSQL or SQLite.", id="rollcall_client.W003")]
    if missing:
        message = f"{settings.ROLLCALL_MEMBERS} lacks these arguments: {', '.join(missing)}."
        hint = (
            "Set their environment variables wherever the application or its reconciliation job "
            "runs."
        )
        return [checks.Warning(message, hint=hint, id="rollcall_client.W002")]
    return []


def check_tenants(**_: object) -> list[checks.CheckMessage]:
    """Warns if django-tenants gives each tenant its own copy of the library's tables.

    The webhook view and `rollcall_catch_up` would not see the customers stored in a tenant's copy.
    """
    if not _lists_app("SHARED_APPS") or not _lists_app("TENANT_APPS"):
        return []
    message = "A customer that connects in a tenant's schema keeps its leavers."
    hint = "List rollcall_client.django only in SHARED_APPS, and keep its tables only in public."
    return [checks.Warning(message, hint=hint, id="rollcall_client.W004")]


def _lists_app(setting: str) -> bool:
    return any(app.startswith("rollcall_client.django") for app in getattr(settings, setting, ()))
