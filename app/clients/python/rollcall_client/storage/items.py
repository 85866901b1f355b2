"""The table `rollcall_items`, which stores JSON records such as a customer's users and groups."""

import json
from collections.abc import Callable, Iterable
from typing import Protocol

from ..rules.messages import Json
from ..rules.ties import Tie
from .store import Store, rows_by_ids

#: Items that belong to no customer are stored under this name, which no directory has.
NO_CUSTOMER = ""
OF_KIND = "FROM rollcall_items WHERE customer = ? AND kind = ?"
UPSERT = """
    INSERT INTO rollcall_items (customer, kind, id, data) VALUES {rows}
    ON CONFLICT (customer, kind, id) DO UPDATE SET data = excluded.data"""

_DELETED_SINGLY_MAX = 100


class Item(Protocol):
    def to_json(self) -> Json:
        """Returns the JSON to store. The TypeScript library uses the same format."""


class Items[T: Item]:
    """The items of one kind, cached while the customer is locked. `flush` writes the changes."""

    def __init__(self, store: Store, kind: str, from_json: Callable[[Json], T]) -> None:
        self._sql = store.sql
        self._key = (store.name, kind)
        self._from_json = from_json
        self._cache: dict[str, T | None] = {}
        self._unsaved: dict[str, T] = {}

    def load(self, ids: Iterable[str]) -> None:
        """Loads these items into the cache in bulk, so that `get` need not query each one."""
        unknown = dict.fromkeys(one for one in ids if one not in self._cache)
        query = f"SELECT id, data {OF_KIND}"
        rows = rows_by_ids(self._sql, query, list(self._key), "id", list(unknown))
        self._cache.update(unknown)
        for item_id, data in rows:
            self._cache[item_id] = self._from_json(json.loads(data))

    def get(self, item_id: str) -> T | None:
        if item_id not in self._cache:
            self.load([item_id])
        return self._cache[item_id]

    def all(self) -> list[T]:
        self.flush()
        rows = self._sql.column(f"SELECT data {OF_KIND}", *self._key)
        return [self._from_json(json.loads(data)) for data in rows]

    def put(self, item_id: str, item: T) -> None:
        self._cache[item_id] = item
        self._unsaved[item_id] = item

    def delete(self, item_id: str) -> None:
        self._cache[item_id] = None
        self._unsaved.pop(item_id, None)
        self._sql.run(f"DELETE {OF_KIND} AND id = ?", *self._key, item_id)

    def delete_where(self, matches: Callable[[T], bool]) -> None:
        """Deletes the matching items.

        If many items match, it deletes all items and reinserts the rest, which takes fewer
        statements.
        """
        self.flush()
        rows = self._sql.rows(f"SELECT id, data {OF_KIND}", *self._key)
        items = {item_id: self._from_json(json.loads(data)) for item_id, data in rows}
        ids = {item_id for item_id, item in items.items() if matches(item)}
        if len(ids) <= _DELETED_SINGLY_MAX:
            for item_id in ids:
                self.delete(item_id)
            return
        self.clear()
        for item_id, item in items.items():
            if item_id not in ids:
                self.put(item_id, item)

    def clear(self) -> None:
        self._cache.clear()
        self._unsaved.clear()
        self._sql.run(f"DELETE {OF_KIND}", *self._key)

    def flush(self) -> None:
        rows = [
            [*self._key, item_id, json.dumps(item.to_json())]
            for item_id, item in self._unsaved.items()
        ]
        self._unsaved.clear()
        self._sql.insert_each(UPSERT, "(?, ?, ?, ?)", rows)


def stored_ties(store: Store) -> Items[Tie]:
    """Returns the ties of the customer's unmatched members, by the member's id."""

    def from_json(data: Json) -> Tie:
        return Tie(data["login"], data["user_id"], data["key_hash"], data["email_hash"])

    return Items(store, "tie", from_json)
