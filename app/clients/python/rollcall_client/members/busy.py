"""Finds the customers that have pending work. One SQL statement checks many customers."""

from collections.abc import Iterator
from contextlib import suppress

from ..engine.survey import survey_of
from ..storage.backlog import customers_without_backlog
from ..storage.sql import Sql, chunks

_CUSTOMERS_PER_STATEMENT = 100


def busy_customers(sql: Sql, names: list[str]) -> Iterator[str]:
    for chunk in chunks(names, _CUSTOMERS_PER_STATEMENT):
        idle: set[str] = set()
        # If the query fails, treat all these customers as busy. They are then processed one by one,
        # so the error is reported only for the customer that causes it.
        with suppress(Exception):
            idle = _find_idle(sql, chunk)
        yield from (name for name in chunk if name not in idle)


def _find_idle(sql: Sql, names: list[str]) -> set[str]:
    with sql.committing():
        surveys = {one.name: survey_of(one) for one in customers_without_backlog(sql, names)}
    return {name for name, survey in surveys.items() if survey["requested"] <= survey["done"]}
