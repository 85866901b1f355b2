"""Processes customers round-robin, because one run of the job may not have time for all.

The position is stored in the database, because each run may be a new process.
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
    """Processes customers round-robin, starting where the previous run stopped.

    `serve` handles one customer, and returns the fraction of the run's work budget that it used.
    The loop stops once the budget is spent and at least a tenth of the customers are done.
    `customers` must be sorted.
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
