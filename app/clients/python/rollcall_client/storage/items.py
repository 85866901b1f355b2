"""The table `rollcall_items`: a customer's users and groups, and work that is left for later."""
import json
from collections.abc import Callable, Iterable
from itertools import islice
from typing import Generic, Protocol, TypeVar

from ..rules.messages import Json
from .store import Store, rows_by_ids

_OF_KIND = "FROM rollcall_items WHERE customer = ? AND kind = ?"
_UPSERT = """
    INSERT INTO rollcall_items (customer, kind, id, data) VALUES {rows}
    ON CONFLICT (customer, kind, id) DO UPDATE SET data = excluded.data"""


class Item(Protocol):
    def to_json(self) -> Json:
        """Returns the stored form, which is the same in TypeScript."""


_T = TypeVar("_T", bound=Item)


class Items(Generic[_T]):
    """The items of one kind, cached while the customer is locked. `flush` writes the changes."""

    def __init__(self, store: Store, kind: str, from_json: Callable[[Json], _T]) -> None:
        self._sql = store.sql
        self._key = (store.name, kind)
        self._from_json = from_json
        self._cache: dict[str, _T | None] = {}
        self._unsaved: dict[str, _T] = {}

    def load(self, ids: Iterable[str]) -> None:
        """Reads these items together, so that `get` needs no statement for them."""
        unknown = dict.fromkeys(one for one in ids if one not in self._cache)
        query = f"SELECT id, data {_OF_KIND}"
        rows = rows_by_ids(self._sql, query, list(self._key), "id", list(unknown))
        self._cache.update(unknown)
        for item_id, data in rows:
            self._cache[item_id] = self._from_json(json.loads(data))

    def get(self, item_id: str) -> _T | None:
        if item_id not in self._cache:
            self.load([item_id])
        return self._cache[item_id]

    def all(self) -> list[_T]:
        self.flush()
        rows = self._sql.column(f"SELECT data {_OF_KIND}", *self._key)
        return [self._from_json(json.loads(data)) for data in rows]

    def put(self, item_id: str, item: _T) -> None:
        self._cache[item_id] = item
        self._unsaved[item_id] = item

    def delete(self, item_id: str) -> None:
        self._cache[item_id] = None
        self._unsaved.pop(item_id, None)
        self._sql.run(f"DELETE {_OF_KIND} AND id = ?", *self._key, item_id)

    def clear(self) -> None:
        self._cache.clear()
        self._unsaved.clear()
        self._sql.run(f"DELETE {_OF_KIND}", *self._key)

    def flush(self) -> None:
        rows = [
            [*self._key, item_id, json.dumps(item.to_json())]
            for item_id, item in self._unsaved.items()
        ]
        self._unsaved.clear()
        self._sql.insert_each(_UPSERT, "(?, ?, ?, ?)", rows)


class Backlog:
    """Ids that wait for one kind of work.

    A transaction takes a limited number, so that it holds the customer's lock only briefly. `flush`
    stores the others for later transactions.
    """

    def __init__(self, store: Store, kind: str, allowance: int) -> None:
        self._sql = store.sql
        self._key = (store.name, kind)
        self._kind = kind
        self._allowance = allowance
        self._added: dict[str, None] = {}  # A set that keeps its order.
        self._has_stored = True

    @staticmethod
    def probe(store: Store, backlogs: list["Backlog"]) -> None:
        """Most backlogs are empty. One statement finds that out, and `take` then needs none."""
        query = f"SELECT kind FROM (SELECT kind {_OF_KIND} ORDER BY id LIMIT 1) head"
        keys = [list(backlog._key) for backlog in backlogs]
        filled = [kind for (kind,) in store.sql.rows_of_each(query, keys)]
        for backlog in backlogs:
            backlog._has_stored = backlog._kind in filled

    @property
    def is_empty(self) -> bool:
        """True once `take` has found that nothing is left."""
        return not self._added and not self._has_stored

    def add(self, item_id: str) -> None:
        self._added[item_id] = None

    def has(self, item_id: str) -> bool:
        """Returns True if this transaction has added the id, and not yet taken it."""
        return item_id in self._added

    def take(self) -> list[str]:
        """Removes and returns as many ids as the allowance leaves, this transaction's own first."""
        own = list(islice(self._added, self._allowance))
        for item_id in own:
            del self._added[item_id]
        self._allowance -= len(own)
        return list(dict.fromkeys(own + self._take_stored()))

    def clear(self) -> None:
        self._added.clear()
        self._sql.run(f"DELETE {_OF_KIND}", *self._key)

    def append(self, ids: list[str]) -> None:
        """Stores these ids at once, behind those of `add`."""
        self._sql.insert_each(_UPSERT, "(?, ?, ?, '{}')", [[*self._key, one] for one in ids])
        if ids:
            self._has_stored = True

    def flush(self) -> None:
        self.append(list(self._added))

    def _take_stored(self) -> list[str]:
        if not self._has_stored or self._allowance == 0:
            return []
        query = f"SELECT id {_OF_KIND} ORDER BY id LIMIT {self._allowance}"
        ids = self._sql.column(query, *self._key)
        if ids:
            self._sql.run(f"DELETE {_OF_KIND} AND id <= ?", *self._key, ids[-1])
        self._has_stored = len(ids) == self._allowance
        self._allowance -= len(ids)
        return ids
