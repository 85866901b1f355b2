"""Runs the application's callbacks, and isolates their errors.

Otherwise one failing callback would block the customer's webhooks, including deactivations.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from functools import cache, partial
from typing import Any, Literal

from ..options import Group, Options
from ..rules import Account
from ..storage.domains import read_domains
from ..storage.store import Store

#: What started a write. `call` is a direct call by the application, and is the only case in which
#: the caller can handle a callback's error.
Origin = Literal["call", "webhook", "catch_up"]


def passing_owns(app: Options, store: Store) -> Options:
    """Returns options whose `create` and `changed` also get the argument `owns`.

    `owns(email)` checks an email against the customer's verified domains, which are read once per
    transaction.
    """
    read = cache(partial(read_domains, store))

    def call(callback: Callable[..., object], db: Any, account: Account) -> object:
        return callback(db, account, read().owns)

    changed = partial(call, app.changed) if app.changed else None
    return replace(app, create=partial(call, app.create), changed=changed)


class Callbacks:
    def __init__(self, app: Options, store: Store, origin: Origin) -> None:
        self.app = app
        #: The number of errors that have been passed to the application's `failed` callback.
        self.failures = 0
        self._sql = store.sql
        #: The `failed` callback, or None if errors must be raised instead. A bulk write always
        #: raises its errors, so that the engine retries one account at a time.
        self._failed = None if origin == "call" or store.is_batch else app.failed

    def attempt[T: (Account, Group)](
        self, callback: Callable[[Any, T], object] | None, subject: T
    ) -> bool:
        """Calls the application. Returns False if the callback has failed and was rolled back."""
        if not callback:
            return True
        try:
            with self.savepoint() if self._failed else nullcontext():
                callback(self._sql.db, subject)
                self._sql.flush()
        except Exception as error:
            self.report(error, subject)
            return False
        return True

    @contextmanager
    def savepoint(self) -> Iterator[None]:
        with self._sql.savepoint():
            yield
            self._sql.flush()
            if self._failed:
                self._sql.check_constraints()

    def report(self, error: Exception, subject: Account | Group) -> None:
        """Passes a callback's error to `failed`, or raises it in a direct call or a bulk write."""
        if not self._failed:
            raise error
        self.failures += 1
        self._failed(error, subject)
