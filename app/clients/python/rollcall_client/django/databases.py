"""Finds the database of the view and the command, among those of a project."""
# mypy: disable-error-code="import, misc"
from django.apps import apps
from django.db import DEFAULT_DB_ALIAS, connections, router

from ..members.connected import connected_customers
from ..storage.drivers import open_sql
from .tables import LOCK_TIMEOUT_S, VENDORS


def routed_database() -> str:
    if not apps.ready or not apps.is_installed("rollcall_client.django"):
        return str(DEFAULT_DB_ALIAS)
    return str(router.db_for_write(apps.get_model("rollcall_client", "RollcallCustomer")))


def choose_database() -> str:
    """Returns the router's database, unless only `default` has connected customers.

    Release 0.10.0 always used `default`, even if a router sent all unknown apps elsewhere.
    Such a project must go on removing its leavers.
    """
    routed = routed_database()
    if routed == DEFAULT_DB_ALIAS or customers_in(routed):
        return routed
    return str(DEFAULT_DB_ALIAS) if customers_in(DEFAULT_DB_ALIAS) else routed


def customers_in(alias: str) -> set[str]:
    """Returns the connected customers. A database without the tables has none."""
    db = connections[alias]
    if db.vendor not in VENDORS or "rollcall_customers" not in db.introspection.table_names():
        return set()
    return set(connected_customers(open_sql(db, LOCK_TIMEOUT_S)))
