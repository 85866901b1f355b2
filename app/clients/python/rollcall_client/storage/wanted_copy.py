"""Stores that the job must copy a customer's whole directory, and how far it has come.

members/snapshot.py makes that copy.
"""

from dataclasses import asdict, dataclass
from uuid import uuid4

from ..rules.messages import Json
from .items import Items
from .sql import Sql
from .store import Store

_KIND = "copy"


@dataclass(frozen=True)
class WantedCopy:
    #: Tells this request from an earlier one, which a running job may be about to fulfil.
    mark: str
    #: The highest sequence number of a sync's message that was dropped as outdated, or -1.
    dropped: int = -1
    #: The sequence number at which the job began to copy, or None if it has not begun.
    start: int | None = None
    #: The sort key of the last user, group or membership that the job has applied since then.
    after: str = ""

    def to_json(self) -> Json:
        return asdict(self)


def read_wanted_copy(store: Store) -> WantedCopy | None:
    return _items(store).get(store.name)


def want_copy(store: Store, dropped: int = -1) -> None:
    """Has the job copy the directory from the beginning. The caller holds the customer's lock."""
    items = _items(store)
    old = items.get(store.name)
    items.put(store.name, WantedCopy(uuid4().hex, max(dropped, old.dropped if old else -1)))
    items.flush()


def advance_copy(store: Store, old: WantedCopy, new: WantedCopy | None) -> bool:
    """Stores the job's progress, or with None its success. The caller holds the customer's lock.

    Returns False and changes nothing if another process has replaced `old`.
    """
    items = _items(store)
    if items.get(store.name) != old:
        return False
    if new:
        items.put(store.name, new)
        items.flush()
    else:
        items.clear()
    return True


def customers_wanting_copy(sql: Sql) -> list[str]:
    """The query avoids EXISTS, which PostgreSQL may turn into a scan of all items."""
    wanted = "SELECT id FROM rollcall_items WHERE customer = name AND kind = ? ORDER BY id LIMIT 1"
    return sql.column(f"SELECT name FROM rollcall_customers WHERE ({wanted}) IS NOT NULL", _KIND)


def _items(store: Store) -> Items[WantedCopy]:
    return Items(store, _KIND, lambda data: WantedCopy(**data))
