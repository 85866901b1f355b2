"""A batch is a `Store` that caches a locked customer's accounts, and writes them in bulk.

Lookups also see the saves that are not yet written, so a batch gives the same results as a plain
`Store`. A batch cannot roll back a single callback. After any error, the caller rolls back the
whole batch, and repeats the work on a plain `Store`, where each callback has its own savepoint.
"""

from collections.abc import Callable
from contextvars import ContextVar

from ..rules import Account, Customer
from .cache import AccountCache
from .sql import Sql
from .store import Match, Store, in_order

_NESTED_WRITE = "A callback writes through the library, so its batch will be repeated."

#: The batches that are running in this thread or task.
_batches: ContextVar[tuple["Batch", ...]] = ContextVar("batches", default=())


def store_of(sql: Sql, customer: str) -> Store:
    """Returns the customer's running `Batch`, or else a new `Store`.

    If a callback calls the library during a batch, it must read from that batch, because the latest
    changes are not yet in the table.
    """
    for batch in _batches.get():
        if batch.name == customer and batch.runs_on(sql):
            return batch
    return Store(sql, customer)


class Batch(Store):
    is_batch = True

    def __init__(self, sql: Sql, name: str) -> None:
        super().__init__(sql, name)
        self._driver = sql.driver
        self._cache = AccountCache()
        self._unsaved: set[str] = set()
        #: The ids that the `create` callback has returned. To save queries, the batch assumes that
        #: these ids are not in use yet. `flush` later verifies this for all of them at once.
        self._presumed_free: set[str] = set()
        self._has_nested_write = False
        self._has_ended = False

    @property
    def is_shared(self) -> bool:
        return False

    def runs_on(self, sql: Sql) -> bool:
        """Returns True if the batch is still running on this connection.

        It checks `_has_ended`, because a callback may start an asyncio task that outlives the batch
        and can still see it.
        """
        return not self._has_ended and sql.driver is self._driver

    def run[T](self, work: Callable[[Store], T]) -> T:
        """Runs `work` on this batch, and then writes the saved accounts to the table."""
        outer = _batches.set((*_batches.get(), self))
        try:
            result = work(self)
            if self._has_nested_write:
                # A callback must not write through the library during a batch. If one has tried,
                # fail the batch, even if the callback caught the error.
                raise RuntimeError(_NESTED_WRITE)
            self.flush()
            return result
        finally:
            self._has_ended = True
            _batches.reset(outer)

    def lock_customer(self, will_save: bool = False) -> Customer:
        """Always raises, to stop a callback from writing through the library during a batch.

        Such a write is unsafe, because the callback could roll it back without the cache noticing.
        The batch itself does not need this method, because the customer is already locked.
        """
        self._has_nested_write = True
        raise RuntimeError(_NESTED_WRITE)

    def preload(self, matches: list[Match]) -> None:
        if unknown := self._cache.unknown(matches):
            self._cache.learn(unknown, super().accounts(unknown))

    def accounts(self, matches: list[Match]) -> list[Account]:
        self.preload(matches)
        return self._cache.find(matches)

    def accounts_of_users(self, user_ids: list[str]) -> list[Account]:
        matches: list[Match] = [("user_id", one) for one in user_ids]
        self.preload(matches)
        return [account for match in matches for account in self._cache.find([match])]

    def all_accounts(self) -> list[Account]:
        return in_order(super().all_accounts() + self._unsaved_accounts())

    def occupant(self, account_id: str) -> Account | None:
        if self._cache.unknown([("id", account_id)]):
            self._presumed_free.add(account_id)
            return None
        return self.account(account_id)

    def save(self, account: Account) -> None:
        self._cache.put(account)
        self._unsaved.add(account.id)

    def flush(self) -> None:
        if super().accounts([("id", one) for one in self._presumed_free]):
            raise ValueError("`create` has returned an id that has a record.")
        self._write_rows(self._unsaved_accounts())
        self._presumed_free.clear()
        self._unsaved.clear()
        self._cache = AccountCache()

    def _unsaved_accounts(self) -> list[Account]:
        return self._cache.find([("id", one) for one in self._unsaved])
