"""Keeps one failing callback from holding up a customer's webhooks, and so its deactivations."""
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from functools import cache, partial
from typing import Any, Literal, TypeVar

from ..options import Group, Options
from ..rules import Account
from ..storage.domains import read_domains
from ..storage.store import Store

#: What has caused a write. Only a "call" has a caller who can handle a callback's error.
Origin = Literal["call", "webhook", "catch_up"]

_Subject = TypeVar("_Subject", Account, Group)


def passing_owns(app: Options, store: Store) -> Options:
    """Returns the options for one transaction. Its first callback loads the verified domains."""
    read = cache(partial(read_domains, store))

    def call(callback: Callable[..., object], db: Any, account: Account) -> object:
        return callback(db, account, read().owns)

    changed = partial(call, app.changed) if app.changed else None
    return replace(app, create=partial(call, app.create), changed=changed)


class Callbacks:
    def __init__(self, app: Options, store: Store, origin: Origin) -> None:
        self.app = app
        #: The number of errors that have gone to `failed`.
        self.failures = 0
        self._sql = store.sql
        #: Do not call `failed` in a batch, because the error is reported when the work is repeated.
        self._failed = None if origin == "call" or store.is_batch else app.failed

    def attempt(
        self, callback: Callable[[Any, _Subject], object] | None, subject: _Subject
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
        """Passes the error of a callback to `failed`, or raises it."""
        if not self._failed:
            raise error
        self.failures += 1
        self._failed(error, subject)
