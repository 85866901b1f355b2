"""A lost `disconnect` while the clocks differ: rule 16 of app/clients/mirror/README.md."""
from datetime import datetime, timedelta, timezone
from email.utils import format_datetime

import pytest

from customer import Customer
from scim import same
from server import before, failing_requests, response

YEAR_S = 365 * 86400
SKEWS_S = [60, 3000, -YEAR_S]


def _lose_disconnect(c: Customer) -> None:
    c.connect()
    c.run()
    with failing_requests(lambda: True) as url:
        c.jobs[0].call("disconnect", c.org, url=url)
    same(c.report()["connected"], True)


def _pass_an_hour(c: Customer) -> None:
    c.shop.sql("UPDATE rollcall_directories SET revision = revision + 3600000 WHERE customer = %s",
               c.org)


def _run(c: Customer, received_s: int, date_s: int | None) -> None:
    """Runs the job with the report's time and the header Date moved ahead by these seconds."""
    def answer() -> bytes:
        report = c.report()
        received = datetime.fromisoformat(report["received"]) + timedelta(seconds=received_s)
        text = response(report | {"received": received.isoformat(timespec="milliseconds")})
        if date_s is None:
            return text
        date = format_datetime(datetime.now(timezone.utc) + timedelta(seconds=date_s), usegmt=True)
        return text.replace(b"\r\n", f"\r\nDate: {date}\r\n".encode(), 1)

    with before("GET .*/report", answer) as url:
        c.run(url=url)


@pytest.mark.parametrize("ahead_s", SKEWS_S)
def test_a_lost_disconnect_is_repeated(c: Customer, ahead_s: int) -> None:
    _lose_disconnect(c)
    _pass_an_hour(c)
    _run(c, ahead_s - 3600, ahead_s)
    same(c.report()["connected"], False)


@pytest.mark.parametrize("date_s", [0, None])
def test_a_report_from_the_future_is_not_newer(c: Customer, date_s: int | None) -> None:
    """A proxy has replaced or dropped the header."""
    _lose_disconnect(c)
    _run(c, YEAR_S, date_s)
    same(c.report()["connected"], False)


@pytest.mark.parametrize("ahead_s", SKEWS_S)
def test_a_newer_report_stays(c: Customer, ahead_s: int) -> None:
    """The report is an hour newer than the call, as after a restore of the database."""
    _lose_disconnect(c)
    _pass_an_hour(c)
    _run(c, ahead_s, ahead_s)
    same(c.report()["connected"], True)
