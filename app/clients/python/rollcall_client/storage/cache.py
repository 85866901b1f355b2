"""An in-memory cache of a customer's accounts, indexed by the same columns as the table."""

import json
from collections import defaultdict
from typing import NamedTuple

from ..rules import Account
from ..rules.records import stored_form
from .store import Match, indexed_columns, parse_account


class _Row(NamedTuple):
    #: The account is cached as JSON, so that a callback cannot change the cache by mutating an
    #: object.
    data: str
    matches: list[Match]


class AccountCache:
    def __init__(self) -> None:
        self._rows_by_id: dict[str, _Row] = {}
        self._ids_by_match: defaultdict[Match, set[str]] = defaultdict(set)
        #: The lookups whose results are all in the cache.
        self._complete: set[Match] = set()

    def unknown(self, matches: list[Match]) -> list[Match]:
        """Returns the lookups that the cache cannot answer, and that need a query."""
        return [match for match in _with_value(matches) if match not in self._complete]

    def learn(self, matches: list[Match], found: list[Account]) -> None:
        """Caches a query's result.

        An account that is already cached is not replaced, because it may have unwritten changes.
        """
        self._complete.update(matches)
        for account in found:
            if account.id not in self._rows_by_id:
                self.put(account)

    def put(self, account: Account) -> None:
        if old := self._rows_by_id.get(account.id):
            for match in old.matches:
                self._ids_by_match[match].remove(account.id)
        matches = _with_value([("id", account.id), *indexed_columns(account)])
        self._rows_by_id[account.id] = _Row(json.dumps(stored_form(account)), matches)
        for match in matches:
            self._ids_by_match[match].add(account.id)
        self._complete.add(("id", account.id))

    def find(self, matches: list[Match]) -> list[Account]:
        """Returns the cached accounts that match any of these (column, value) pairs."""
        ids = {one for match in matches for one in self._ids_by_match[match]}
        return [parse_account(self._rows_by_id[one].data) for one in sorted(ids)]


def _with_value(matches: list[Match]) -> list[Match]:
    return [(column, value) for column, value in matches if value]
