"""Revokes the tables from PostgreSQL's roles `anon` and `authenticated`.

Undoing this migration grants nothing.
"""

# mypy: disable-error-code="import, misc"
from typing import Any

from django.db import migrations

from ..tables import create_tables


def _revoke(apps: Any, schema_editor: Any) -> None:
    create_tables(schema_editor.connection)


class Migration(migrations.Migration):
    dependencies = [("rollcall_client", "0001_initial")]
    operations = [migrations.RunPython(_revoke, migrations.RunPython.noop)]
