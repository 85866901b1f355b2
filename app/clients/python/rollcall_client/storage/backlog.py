"""Backlogs: queues of work for later transactions, stored as rows of `rollcall_items`."""

import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import islice
from typing import Literal, get_args

from ..rules import Customer
from .items import NO_CUSTOMER, OF_KIND, UPSERT
from .sql import Sql
from .store import Store

BacklogKind = Literal["postponed", "stale", "untold", "closing", "unprovided", "declined"]

# Wrap the limit and the range of ids in subqueries, to hide them from PostgreSQL's planner. With
# missing or outdated statistics, the planner would otherwise sort the whole backlog, or scan the
# table, each time that a few ids are taken.
_SELECT_PORTION = f"SELECT id {OF_KIND} ORDER BY id LIMIT (SELECT {{count}})"
_DELETE_PORTION = f"""
    DELETE {OF_KIND} AND id BETWEEN (SELECT CAST(? AS TEXT)) AND (SELECT CAST(? AS TEXT))"""


def pending_backlogs(store: Store, kinds: list[BacklogKind]) -> list[str]:
    """Returns the `kinds` whose backlog is not empty. It reads at most one row of each backlog."""
    first = f"SELECT kind FROM (SELECT kind {OF_KIND} ORDER BY id LIMIT 1) one"
    rows = store.sql.rows_of_each(first, [[store.name, kind] for kind in kinds])
    return [row[0] for row in rows]


def customers_without_backlog(sql: Sql, names: Sequence[str]) -> list[Customer]:
    """Returns the customers whose backlogs are empty.

    The query avoids NOT EXISTS, which PostgreSQL may turn into a scan of all items.
    """
    kinds = get_args(BacklogKind)
    first = "SELECT id FROM rollcall_items WHERE customer = name AND kind = ? ORDER BY id LIMIT 1"
    are_empty = " AND ".join([f"({first}) IS NULL"] * len(kinds))
    listed = ", ".join("?" * len(names))
    query = f"SELECT name, data FROM rollcall_customers WHERE name IN ({listed}) AND {are_empty}"
    return [Store(sql, name).parse_customer(data) for name, data in sql.rows(query, *names, *kinds)]


def waiting_ids(store: Store, kind: BacklogKind) -> list[str]:
    """Returns all ids in a backlog, without removing them."""
    return store.sql.column(f"SELECT id {OF_KIND}", store.name, kind)


def mark_unfinished(store: Store) -> None:
    """Records that the customer still has queued callbacks that remove members.

    The row is stored under `NO_CUSTOMER`, so that one query finds all such customers.
    """
    store.sql.insert_each(UPSERT, "(?, 'unfinished', ?, '{}')", [[NO_CUSTOMER, store.name]])


def unmark_if_finished(store: Store) -> None:
    statement = f"DELETE {OF_KIND} AND id = ? AND NOT EXISTS (SELECT 1 {OF_KIND})"
    store.sql.run(statement, NO_CUSTOMER, "unfinished", store.name, store.name, "postponed")


def unfinished_customers(sql: Sql) -> list[str]:
    return sql.column(f"SELECT id {OF_KIND}", NO_CUSTOMER, "unfinished")


@dataclass
class Allowance:
    """Limits how many accounts one transaction may update, to keep the transaction short.

    An account does not count against the limit if the webhook has an event about its user.
    """

    left: int = sys.maxsize
    #: If False, the transaction skips work that earlier transactions queued, to commit sooner.
    covers_stored: bool = True
    #: The start time of the transaction, or of the webhook request that it belongs to.
    began: float = field(default_factory=time.monotonic)

    @property
    def elapsed_s(self) -> float:
        return time.monotonic() - self.began

    def divide(self, customers: int) -> None:
        """Divides the limit evenly among the customers whose events arrived in one webhook."""
        self.left //= customers

    def spend(self) -> bool:
        """Counts one account against the limit. Returns False if the limit was already reached."""
        if self.left <= 0:
            return False
        self.left -= 1
        return True


class Backlog:
    """A queue of the ids for which one kind of work is pending.

    A transaction takes at most `limit` ids, so that it holds the customer's lock only briefly.
    `flush` stores the remaining ids for later transactions.
    """

    def __init__(
        self, store: Store, kind: BacklogKind, limit: int, allowance: Allowance | None = None
    ) -> None:
        self._sql = store.sql
        self._key = (store.name, kind)
        self._kind = kind
        self._limit = limit
        self._allowance = allowance or Allowance()
        self._added: dict[str, None] = {}  # A set that keeps its order.
        self._named: set[str] = set()
        self._has_stored = True

    @staticmethod
    def probe(store: Store, backlogs: list["Backlog"]) -> None:
        """Finds the empty backlogs with one statement, so that `take` need not query them."""
        pending = pending_backlogs(store, [backlog._kind for backlog in backlogs])
        for backlog in backlogs:
            backlog._has_stored = backlog._kind in pending

    @property
    def is_empty(self) -> bool:
        """True once `take` has found that nothing is left."""
        return not self._added and not self._has_stored

    def add(self, item_id: str) -> None:
        self._added[item_id] = None

    def add_named(self, item_id: str) -> None:
        """Queues an id without counting it against the transaction's update limit (`allowance`).

        Use this method if the webhook has an event about this id, or if the id has already been
        counted.
        """
        self.add(item_id)
        self._named.add(item_id)

    def has(self, item_id: str) -> bool:
        """Returns True if this transaction has added the id, and not yet taken it."""
        return item_id in self._added

    def take(self) -> list[str]:
        """Removes and returns as many ids as the limits allow. Newly added ids come first."""
        allowed = (one for one in self._added if one in self._named or self._allowance.spend())
        own = list(islice(allowed, self._limit))
        for item_id in own:
            del self._added[item_id]
        self._limit -= len(own)
        return list(dict.fromkeys(own + self._take_stored()))

    def clear(self) -> None:
        self._added.clear()
        self._sql.run(f"DELETE {OF_KIND}", *self._key)

    def append(self, ids: Sequence[str]) -> None:
        """Writes these ids to the table at once. `take` returns them after the ids from `add`."""
        self._sql.insert_each(UPSERT, "(?, ?, ?, '{}')", [[*self._key, one] for one in ids])
        if ids:
            self._has_stored = True

    def flush(self) -> None:
        self.append(list(self._added))

    def _take_stored(self) -> list[str]:
        count = min(self._limit, self._allowance.left)
        if not self._has_stored or not self._allowance.covers_stored or count <= 0:
            return []
        ids = self._sql.column(_SELECT_PORTION.format(count=count), *self._key)
        if ids:
            self._sql.run(_DELETE_PORTION, *self._key, ids[0], ids[-1])
        self._has_stored = len(ids) == count
        self._limit -= len(ids)
        self._allowance.left -= len(ids)
        return ids
