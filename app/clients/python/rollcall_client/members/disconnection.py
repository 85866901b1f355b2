"""Tells Rollcall that a customer is disconnected, so that it stops awaiting reports.

`disconnect` stores the time of its call until Rollcall acknowledges the message, and the job
repeats only such stored calls. That a customer is not connected proves no call, because a restored
database may have lost a `connect`. Rollcall's warning is then true, and must stay.

A restore can also bring back a stored call, although the customer has connected again since. So the
job does not repeat a call if Rollcall has received a report after it. The call's time is the
database's, which all hosts of the application share. The header `Date` relates it to Rollcall's.
"""

import time
from dataclasses import asdict, dataclass
from datetime import datetime

from ..engine.engine import Engine
from ..errors import ApiError, Unavailable
from ..http.api import path_of
from ..rules.messages import Json
from ..storage.items import NO_CUSTOMER, Items
from ..storage.sql import Sql
from ..storage.store import Store

#: The header `Date` has whole seconds.
_DATE_STEP_MS = 1000


@dataclass(frozen=True)
class _Call:
    customer: str
    #: The time of the call by the clock of the caller's host.
    time_ms: int
    #: The same time by the database's clock. Libraries before 0.14.0 do not store it.
    database_ms: int | None

    @classmethod
    def from_json(cls, data: Json) -> "_Call":
        return cls(data["customer"], data["time_ms"], data.get("database_ms"))

    def to_json(self) -> Json:
        return asdict(self)


def note_disconnection(engine: Engine) -> None:
    """Stores the call, in the caller's transaction."""
    sql = engine.store.sql
    calls = _calls(sql)
    calls.put(engine.customer, _Call(engine.customer, _host_ms(), _database_ms(sql)))
    calls.flush()


def drop_disconnection(engine: Engine) -> None:
    _calls(engine.store.sql).delete(engine.customer)


def unacknowledged_customers(sql: Sql) -> list[str]:
    with sql.committing():
        return [call.customer for call in _calls(sql).all()]


def send_disconnection(engine: Engine) -> None:
    """Sends the message once.

    After a 404, or if another application reports, Rollcall awaits no report from this one.
    """
    try:
        engine.api.hasty().found("PUT", f"{path_of(engine.customer)}/report", {"connected": False})
    except ApiError as error:
        if not is_other_application(error):
            raise


def is_other_application(error: Exception) -> bool:
    """Returns True if Rollcall has refused a report, because it keeps another application's."""
    if not isinstance(error, ApiError) or error.status != 409:
        return False
    return str(error.problem.get("type")).endswith("/other-application")


def deliver_disconnection(engine: Engine, is_repeat: bool) -> bool:
    """Sends the customer's stored call, if any. Returns False if it must be repeated later."""
    sql = engine.store.sql
    with sql.committing():
        call = _calls(sql).get(engine.customer)
        if not call:
            return True
        is_connected = engine.store.customer().connected
    try:
        if not is_connected and not (is_repeat and _has_newer_report(engine, call)):
            send_disconnection(engine)
    except ApiError as error:
        if error.status != 404:
            return False
    except (Unavailable, ValueError):
        return False
    with sql.committing():
        if _calls(sql).get(engine.customer) == call:  # Keep a later call.
            drop_disconnection(engine)
    return True


def _has_newer_report(engine: Engine, call: _Call) -> bool:
    """Returns True if a report arrived after the call, which a restore may have brought back."""
    asked_ms = _now_ms(engine.store.sql, call)
    report, date_ms = engine.api.hasty().request_dated("GET", f"{path_of(engine.customer)}/report")
    answered_ms = _now_ms(engine.store.sql, call)
    if "received" not in report:
        raise Unavailable("The answer is not Rollcall's.")
    if not report["received"]:
        return False
    received_ms = round(datetime.fromisoformat(report["received"]).timestamp() * 1000)
    called_ms = call.time_ms if call.database_ms is None else call.database_ms
    # A time in the future shows a wrong clock, and proves nothing.
    return called_ms < received_ms - _skew_ms(date_ms, asked_ms, answered_ms) <= answered_ms


def _skew_ms(date_ms: int | None, asked_ms: int, answered_ms: int) -> int:
    """Returns the most by which Rollcall's clock can be ahead, or 0 if the clocks may agree."""
    if date_ms is None or asked_ms - _DATE_STEP_MS <= date_ms <= answered_ms:
        return 0
    return date_ms + _DATE_STEP_MS - asked_ms


def _now_ms(sql: Sql, call: _Call) -> int:
    """Reads the kind of clock that has dated the call."""
    if call.database_ms is None:
        return _host_ms()
    with sql.committing():
        return _database_ms(sql)


def _host_ms() -> int:
    return int(time.time() * 1000)


def _database_ms(sql: Sql) -> int:
    if sql.is_sqlite:
        return _host_ms()
    [now] = sql.column("SELECT CAST(floor(extract(epoch FROM clock_timestamp()) * 1000) AS TEXT)")
    return int(now)


def _calls(sql: Sql) -> Items[_Call]:
    return Items(Store(sql, NO_CUSTOMER), "disconnect", _Call.from_json)
