"""Models that let Django's `flush`, `dumpdata` and `loaddata` see the library's tables.

Applications should call `Members`, and not use these models.
"""

# mypy: disable-error-code="import, misc"
from typing import Any

from django.db import connections, models

from .tables import VENDORS

_Deleted = tuple[int, dict[str, int]]


class _Rows(models.QuerySet):
    def using(self, alias: str | None) -> Any:
        """Returns no rows from an unsupported database, such as MySQL.

        The library's tables do not exist there, but `dumpdata` and the test runner still query
        the models.
        """
        rows = super().using(alias)
        return rows.none() if alias and connections[alias].vendor not in VENDORS else rows

    def delete(self) -> _Deleted:
        """Deletes exactly the selected rows, and sends no signals.

        To send signals, Django would delete the rows by `pk`. Here `pk` is only one column of the
        real primary key, so Django would delete other customers' rows too.
        """
        self._for_write = True
        count = self._raw_delete(self.db)
        return count, {self.model._meta.label: count}


class _CompositeRow(models.Model):
    """A row with a composite primary key. `CompositePrimaryKey` could not load stored fixtures.

    One key column is declared as `pk`, and each write also filters by the other key columns. So the
    tables need no surrogate key, and loading a fixture overwrites only rows with the same full key.
    """

    key_columns: tuple[str, ...] = ()
    customer = models.TextField()
    objects = _Rows.as_manager()

    class Meta:
        abstract = True
        base_manager_name = "objects"
        default_permissions = ()

    def delete(self, using: str | None = None, keep_parents: bool = False) -> _Deleted:
        return self._find_in(_Rows(type(self), using=using)).delete()

    def _do_update(self, base_qs: Any, *arguments: Any, **options: Any) -> Any:
        """Filters the update by all key columns. Both `save` and `loaddata` call this method."""
        return super()._do_update(self._find_in(base_qs), *arguments, **options)

    def _find_in(self, rows: _Rows) -> _Rows:
        found: _Rows = rows.filter(**{name: getattr(self, name) for name in self.key_columns})
        return found


# Prefix the models' names with `Rollcall`, because Django's shell imports all models by name, and a
# name such as `Account` could hide a model of the application.
class RollcallCustomer(models.Model):
    name = models.TextField(primary_key=True)
    data = models.TextField()
    objects = _Rows.as_manager()

    class Meta:
        base_manager_name = "objects"
        db_table = "rollcall_customers"
        default_permissions = ()


class RollcallAccount(_CompositeRow):
    key_columns = ("customer", "id")
    id = models.TextField(primary_key=True)
    user_id = models.TextField(null=True)
    entered_key = models.TextField(null=True)
    user_key = models.TextField(null=True)
    subject = models.TextField(null=True)
    address = models.TextField(null=True)
    data = models.TextField()

    class Meta(_CompositeRow.Meta):
        db_table = "rollcall_accounts"


class RollcallItem(_CompositeRow):
    key_columns = ("customer", "kind", "id")
    kind = models.TextField()
    id = models.TextField(primary_key=True)
    data = models.TextField()

    class Meta(_CompositeRow.Meta):
        db_table = "rollcall_items"


class RollcallMembership(_CompositeRow):
    key_columns = ("member_id", "customer", "group_id")
    group_id = models.TextField()
    member_id = models.TextField(primary_key=True)
    stamp = models.BigIntegerField()

    class Meta(_CompositeRow.Meta):
        db_table = "rollcall_memberships"
