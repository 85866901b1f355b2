"""Records when `catch_up` last ran for all customers.

The time is stored, because other processes need it too.
"""

import math
import time
from dataclasses import dataclass

from ..rules.messages import Json
from ..storage.items import NO_CUSTOMER, Items
from ..storage.sql import Sql
from ..storage.store import Store

_RECENT_S = 5 * 60
#: The stored time is updated only once it is this old, so that most idle runs write nothing.
_RENEWED_AFTER_S = 2 * 60


@dataclass(frozen=True)
class _Run:
    time_ms: int

    def to_json(self) -> Json:
        return {"time_ms": self.time_ms}


def note_run(sql: Sql) -> None:
    if _age_s(sql) < _RENEWED_AFTER_S:
        return
    with sql.committing():
        runs = _runs(sql)
        runs.put("last", _Run(int(time.time() * 1000)))
        runs.flush()


def has_run_recently(sql: Sql) -> bool:
    return _age_s(sql) < _RECENT_S


def _age_s(sql: Sql) -> float:
    """Returns the time since the job last ran.

    A stored timestamp far in the future must come from a wrong clock, so it is treated as old.
    """
    with sql.committing():
        run = _runs(sql).get("last")
    return abs(time.time() - run.time_ms / 1000) if run else math.inf


def _runs(sql: Sql) -> Items[_Run]:
    return Items(Store(sql, NO_CUSTOMER), "run", lambda data: _Run(data["time_ms"]))
