"""Some of a customer's accounts in memory, found by the same columns as in the table."""
import json
from collections import defaultdict
from typing import NamedTuple

from ..rules import Account
from ..rules.records import stored_form
from .store import Match, indexed_columns, parse_account


class _Row(NamedTuple):
    #: The record is kept as JSON, because a callback may change the object that it gets.
    data: str
    matches: list[Match]


class AccountCache:
    def __init__(self) -> None:
        self._rows_by_id: dict[str, _Row] = {}
        self._ids_by_match: defaultdict[Match, set[str]] = defaultdict(set)
        #: The lookups whose results are all in the cache.
        self._complete: set[Match] = set()

    def unknown(self, matches: list[Match]) -> list[Match]:
        """Returns the matches for which the table must be asked."""
        return [match for match in _with_value(matches) if match not in self._complete]

    def learn(self, matches: list[Match], found: list[Account]) -> None:
        """Caches the table's answer, but keeps cached accounts, because they may be newer."""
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
        """Returns the cached accounts that have any of the matches."""
        ids = {one for match in matches for one in self._ids_by_match[match]}
        return [parse_account(self._rows_by_id[one].data) for one in sorted(ids)]


def _with_value(matches: list[Match]) -> list[Match]:
    return [(column, value) for column, value in matches if value]
