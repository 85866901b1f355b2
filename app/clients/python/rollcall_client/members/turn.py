"""Rotates through the customers, because each run of the job serves only some of them.

The position is stored, because each run may be a new process.
"""
from collections.abc import Callable
from dataclasses import dataclass

from ..rules.messages import Json
from ..storage.items import NO_CUSTOMER, Items
from ..storage.sql import Sql
from ..storage.store import Store

_CALLS_PER_ROUND = 10


@dataclass(frozen=True)
class _Turn:
    after: str

    def to_json(self) -> Json:
        return {"after": self.after}


def serve_in_turn(sql: Sql, task: str, customers: list[str], serve: Callable[[str], float]) -> None:
    """Serves customers in turn until this run's budget is spent, and stores where it stopped.

    `customers` must be sorted. `serve` handles one customer, and returns the fraction of the budget
    that it used.
    """
    items = Items(Store(sql, NO_CUSTOMER), "turn", lambda data: _Turn(data["after"]))
    with sql.committing():
        turn = items.get(task) or _Turn("")
    spent = 0.0
    for count, customer in enumerate(sorted(customers, key=lambda name: name <= turn.after), 1):
        spent += serve(customer)
        if spent < 1:
            continue
        with sql.committing():
            items.put(task, _Turn(customer))
            items.flush()
        if count * _CALLS_PER_ROUND >= len(customers):
            return
