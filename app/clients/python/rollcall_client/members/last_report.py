"""The item in which the library of 0.13.0 remembers a customer's last report.

That library drops a lost `disconnect` if Rollcall has a later report than this item. Without the
item, it compares times instead. Its jobs may run beside ours during an upgrade, so the item is
deleted before a report makes it outdated.
"""
from dataclasses import asdict, dataclass

from ..rules.messages import Json
from ..storage.items import Items
from ..storage.store import Store


@dataclass(frozen=True)
class _LastReport:
    #: When Rollcall received the report, by its own clock, or None if that was never read.
    received_ms: int | None

    def to_json(self) -> Json:
        return asdict(self)


def is_remembered(store: Store, received_ms: int) -> bool:
    """Returns True if the database knows the report that Rollcall received at this time."""
    last = _reports(store).get(store.name)
    return last is not None and received_ms <= (last.received_ms or 0)


def drop_last_report(store: Store) -> None:
    _reports(store).delete(store.name)


def _reports(store: Store) -> Items[_LastReport]:
    return Items(store, "report", lambda data: _LastReport(data["received_ms"]))
