"""Remembers each customer's last report, by Rollcall's own time and sequence number.

If Rollcall has a later report, the application's database was restored from a backup. The
application's clock cannot show that, because it may differ from Rollcall's.
"""
from dataclasses import asdict, dataclass
from datetime import datetime

from ..customers.forget import is_unknown
from ..engine.engine import Engine
from ..rules.messages import Json
from ..storage.items import Items

#: The signatures of webhooks allow the clocks to differ by this much.
_SKEW_MS = 300_000


@dataclass(frozen=True)
class _LastReport:
    sequence: int
    #: When Rollcall received the report, or None until the library has read that time.
    received_ms: int | None

    def to_json(self) -> Json:
        return asdict(self)


def note_sending(engine: Engine, sequence: int) -> None:
    """Call this before sending a report, which may arrive although its request fails."""
    _save(engine, _LastReport(sequence, None))


def note_received(engine: Engine, report: Json | None) -> None:
    """Remembers a report that was read from Rollcall, unless a later one is known."""
    if not report or not report.get("connected") or not report.get("received"):
        return
    last = _read(engine)
    if not last or (last.received_ms or 0) < _received_ms(report):
        _save(engine, _LastReport(report["sequence"], _received_ms(report)))


def is_unknown_report(engine: Engine, report: Json, disconnected_ms: int) -> bool:
    """Returns True if the report is later than all that the database knows of.

    Libraries before 0.13.0 remember no report. Then only the time of `disconnect` can decide.
    """
    if not report.get("received"):
        return False
    last = _read(engine)
    if not last:
        return _received_ms(report) > disconnected_ms + _SKEW_MS
    if last.received_ms is None:
        return (report.get("sequence") or 0) > last.sequence
    return _received_ms(report) > last.received_ms


def _received_ms(report: Json) -> int:
    return round(datetime.fromisoformat(report["received"]).timestamp() * 1000)


def _read(engine: Engine) -> _LastReport | None:
    with engine.store.sql.committing():
        return _reports(engine).get(engine.customer)


def _save(engine: Engine, last: _LastReport) -> None:
    with engine.store.sql.committing():
        reports = _reports(engine)
        reports.put(engine.customer, last)
        reports.flush()
        if is_unknown(engine.store.customer()):  # `forget` has run meanwhile.
            reports.delete(engine.customer)


def _reports(engine: Engine) -> Items[_LastReport]:
    return Items(
        engine.store, "report", lambda data: _LastReport(data["sequence"], data["received_ms"])
    )
