"""Creates the tables, unless `migrate()` has already created them.

Undoing this migration keeps the tables, because they may have existed before it ran.
"""

# mypy: disable-error-code="import, misc"
from typing import Any

from django.db import migrations, models

from ..tables import create_tables


def _create(apps: Any, schema_editor: Any) -> None:
    create_tables(schema_editor.connection)


def _model(name: str, table: str, /, **fields: models.Field) -> migrations.CreateModel:
    options = {"db_table": table, "default_permissions": (), "base_manager_name": "objects"}
    return migrations.CreateModel(name, list(fields.items()), options)


_MODELS = [
    _model(
        "RollcallCustomer",
        "rollcall_customers",
        name=models.TextField(primary_key=True, serialize=False),
        data=models.TextField(),
    ),
    _model(
        "RollcallAccount",
        "rollcall_accounts",
        customer=models.TextField(),
        id=models.TextField(primary_key=True, serialize=False),
        user_id=models.TextField(null=True),
        entered_key=models.TextField(null=True),
        user_key=models.TextField(null=True),
        subject=models.TextField(null=True),
        address=models.TextField(null=True),
        data=models.TextField(),
    ),
    _model(
        "RollcallItem",
        "rollcall_items",
        customer=models.TextField(),
        kind=models.TextField(),
        id=models.TextField(primary_key=True, serialize=False),
        data=models.TextField(),
    ),
    _model(
        "RollcallMembership",
        "rollcall_memberships",
        customer=models.TextField(),
        group_id=models.TextField(),
        member_id=models.TextField(primary_key=True, serialize=False),
        stamp=models.BigIntegerField(),
    ),
]


class Migration(migrations.Migration):
    initial = True
    operations = [
        migrations.SeparateDatabaseAndState(state_operations=_MODELS),
        migrations.RunPython(_create, migrations.RunPython.noop),
    ]
