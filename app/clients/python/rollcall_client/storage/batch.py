"""A store that reads and writes the accounts of a locked customer together.

A batch answers each lookup as the table would after the saves so far, so the rules cannot tell it
from a plain store. A batch does not isolate errors. After any error, the caller rolls it back, and
repeats the work on a plain store, where each callback has its own savepoint.
"""
from collections.abc import Callable
from contextvars import ContextVar
from typing import TypeVar

from ..rules import Account, Customer
from .cache import AccountCache
from .sql import Sql
from .store import Match, Store, in_order

_T = TypeVar("_T")

_NESTED_WRITE = "A callback writes through the library, so its batch will be repeated."

#: The batches that this thread or task has under way.
_batches: ContextVar[tuple["Batch", ...]] = ContextVar("batches", default=())


def store_of(sql: Sql, customer: str) -> Store:
    """Returns the customer's running batch, or else a plain store.

    A callback that calls the library gets its batch, since the table lacks the latest saves.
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
        #: The ids from `create` that are assumed to be unused. `flush` verifies that.
        self._presumed_free: set[str] = set()
        self._has_nested_write = False
        self._has_ended = False

    @property
    def is_shared(self) -> bool:
        return False

    def runs_on(self, sql: Sql) -> bool:
        """Returns True if the batch is still running on this connection.

        A task that a callback has started inherits the batch, and may outlast it.
        """
        return not self._has_ended and sql.driver is self._driver

    def run(self, work: Callable[[Store], _T]) -> _T:
        """Runs the work, and writes the accounts that it has saved."""
        outer = _batches.set((*_batches.get(), self))
        try:
            result = work(self)
            if self._has_nested_write:
                # Raise again, because the callback has caught the error.
                raise RuntimeError(_NESTED_WRITE)
            self.flush()
            return result
        finally:
            self._has_ended = True
            _batches.reset(outer)

    def lock_customer(self, will_save: bool = False) -> Customer:
        """Locks the customer, but fails if a callback tries to write through the library.

        The callback could roll that write back, and the cache would not notice.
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
