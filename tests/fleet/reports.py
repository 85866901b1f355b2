"""The model of the application's report. No backup keeps it."""
from typing import TYPE_CHECKING, NamedTuple

from model import Event
from scim import Object

if TYPE_CHECKING:
    from directory import Directory

FIELDS = "connected", "sequence", "remaining", "unmanaged"


class Report(NamedTuple):
    connected: bool | None = None  # None without a report
    sequence: int | None = None
    remaining: int | None = None
    unmanaged: int | None = None
    people: list[Object] | None = None
    totals: dict[str, int] | None = None
    needed: int = 0
    is_unconfirmed: bool = False
    since: str | None = None  # `unconfirmed_since`, once a read has shown it
    reporter: str = ""  # the token of a connected report; "" is the administrator, who has none

    def after_event(self, event: Event, sequence: int) -> "Report":
        if event.type == "directory.loaded":  # A reclaim has this event too.
            return Report()
        is_leaver = event.type in ("user.deactivated", "user.deleted") and not event.withdrawn
        if self.connected and is_leaver:
            return self._replace(needed=sequence, is_unconfirmed=True)
        return self

    def after_report(self, body: Object) -> "Report":
        new = self._replace(**{"people": None, "totals": None} | body, is_unconfirmed=True)
        if new.remaining:
            return new
        if new.sequence >= self.needed:
            return new._replace(is_unconfirmed=False, since=None)
        return new._replace(since=None) if new.sequence > self.sequence else new


def check(d: "Directory") -> int:
    """Compares the stored report with the model, and returns `newest`."""
    shown, wanted, known = d.ask("GET", "/report").json, d.report, d.last if d.first else 0
    since, problem = shown["unconfirmed_since"], f"{d.name} shows {shown} instead of {wanted}"
    assert all(shown[name] == getattr(wanted, name) for name in FIELDS), problem
    assert shown["totals"] == (wanted.totals or {}), problem
    assert shown["people"] == [one | {"name": d.rows.get(one["user"], {}).get("userName")}
                               for one in wanted.people or []], problem
    assert (shown["received"] is None) == (wanted.connected is None), problem
    assert bool(since) == wanted.is_unconfirmed and wanted.since in (None, since), problem
    if d.first and shown["newest"] != known:
        d.catch_up()
        assert known < shown["newest"] <= d.last, f"{d.name} shows {shown} at event {d.last}"
    d.report = wanted._replace(since=since)
    return shown["newest"]


def body_of(sequence: int, remaining: int = 0, unmanaged: int = 0) -> Object:
    return dict(zip(FIELDS, (True, sequence, remaining, unmanaged)))


def sender(d: "Directory", token: str) -> str:
    """Returns the token to which the report belongs, or else the given one."""
    return d.report.reporter if d.report.connected else token


def send(d: "Directory", body: Object) -> None:
    """The directory must be connected."""
    d.ask("PUT", "/report", body, (204,), token=d.report.reporter)
    d.report = d.report.after_report(body)
    check(d)


def confirm(d: "Directory", token: str = "") -> None:
    """Reports as a healthy job does. A warning's event may overtake that, so it may repeat."""
    sent, newest, token = None, check(d), sender(d, token)
    while sent != newest:
        d.ask("PUT", "/report", body_of(newest), (204,), token=token)
        sent, newest = newest, d.ask("GET", "/report").json["newest"]
    d.report = Report(**body_of(newest), reporter=token)
    check(d)


def disconnect(d: "Directory") -> None:
    d.ask("PUT", "/report", {"connected": False}, (204,), token=d.report.reporter)
    d.report = Report(connected=False)
    check(d)
