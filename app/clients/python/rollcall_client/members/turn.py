"""Each `catch_up` compares only some customers.

The turn is stored, because each call may run in a new process.
"""
from collections.abc import Callable
from dataclasses import dataclass

from ..rules.messages import Json
from ..storage.items import Items
from ..storage.sql import Sql
from ..storage.store import Store

_MEMBERS_PER_CALL = 5000
_CALLS_PER_ROUND = 10
#: The turn belongs to no customer, and no directory has this name.
_NOBODY = ""


@dataclass(frozen=True)
class _Turn:
    after: str

    def to_json(self) -> Json:
        return {"after": self.after}


def compare_in_turn(sql: Sql, customers: list[str], compare: Callable[[str], int]) -> None:
    """`compare` compares one of the sorted customers, and returns the number of its members."""
    items = Items(Store(sql, _NOBODY), "turn", lambda data: _Turn(data["after"]))
    with sql.committing():
        turn = items.get("last") or _Turn("")
    members = 0
    for count, customer in enumerate(sorted(customers, key=lambda name: name <= turn.after), 1):
        members += compare(customer)
        if members < _MEMBERS_PER_CALL:
            continue
        with sql.committing():
            items.put("last", _Turn(customer))
            items.flush()
        if count * _CALLS_PER_ROUND >= len(customers):
            return
