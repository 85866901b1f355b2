"""Tells Rollcall that a customer is disconnected, so that it stops awaiting reports.

`disconnect` stores the time of its call until Rollcall acknowledges the message, and the job
repeats only such stored calls. That a customer is not connected proves no call, because a restored
database may have lost a `connect`. Rollcall's warning is then true, and must stay.
"""
import time
from dataclasses import asdict, dataclass

from ..engine.engine import Engine
from ..errors import ApiError, Unavailable
from ..http.api import path_of
from ..rules.messages import Json
from ..storage.items import NO_CUSTOMER, Items
from ..storage.sql import Sql
from ..storage.store import Store
from .last_report import is_unknown_report


@dataclass(frozen=True)
class _Call:
    customer: str
    time_ms: int

    def to_json(self) -> Json:
        return asdict(self)


def note_disconnection(engine: Engine) -> None:
    """Stores the call, in the caller's transaction."""
    calls = _calls(engine.store.sql)
    calls.put(engine.customer, _Call(engine.customer, int(time.time() * 1000)))
    calls.flush()


def drop_disconnection(engine: Engine) -> None:
    _calls(engine.store.sql).delete(engine.customer)


def unacknowledged_customers(sql: Sql) -> list[str]:
    with sql.committing():
        return [call.customer for call in _calls(sql).all()]


def send_disconnection(engine: Engine) -> None:
    """Sends the message once. After a 404, Rollcall has no report that could cause a warning."""
    engine.api.hasty().found("PUT", f"{path_of(engine.customer)}/report", {"connected": False})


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
    report = engine.api.hasty().request("GET", f"{path_of(engine.customer)}/report")
    if "received" not in report:
        raise Unavailable("The answer is not Rollcall's.")
    return is_unknown_report(engine, report, call.time_ms)


def _calls(sql: Sql) -> Items[_Call]:
    store = Store(sql, NO_CUSTOMER)
    return Items(store, "disconnect", lambda data: _Call(data["customer"], data["time_ms"]))
