"""Registers the app with Django."""

# mypy: disable-error-code="import, misc"
from django.apps import AppConfig
from django.core import checks
from django.db.models.signals import pre_migrate

from .setting import check_setting, check_tenants
from .tables import create_if_unmigrated


class RollcallConfig(AppConfig):
    name = "rollcall_client.django"
    label = "rollcall_client"
    verbose_name = "Rollcall"

    def ready(self) -> None:
        checks.register(check_setting, self.label)
        checks.register(check_tenants, self.label)
        pre_migrate.connect(create_if_unmigrated, sender=self)
