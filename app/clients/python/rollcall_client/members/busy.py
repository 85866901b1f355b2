"""Finds the customers that have pending work. One SQL statement checks many customers."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import batched

from ..engine.survey import survey_of
from ..storage.backlog import customers_without_backlog
from ..storage.sql import Sql

_CUSTOMERS_PER_STATEMENT = 100


def busy_customers(sql: Sql, names: list[str]) -> Iterator[str]:
    for chunk in batched(names, _CUSTOMERS_PER_STATEMENT):
        idle: set[str] = set()
        # If the query fails, treat all these customers as busy. They are then processed one by one,
        # so the error is reported only for the customer that causes it.
        with suppress(Exception):
            idle = _find_idle(sql, chunk)
        yield from (name for name in chunk if name not in idle)


def _find_idle(sql: Sql, names: Sequence[str]) -> set[str]:
    with sql.committing():
        surveys = {one.name: survey_of(one) for one in customers_without_backlog(sql, names)}
    return {name for name, survey in surveys.items() if survey["requested"] <= survey["done"]}
