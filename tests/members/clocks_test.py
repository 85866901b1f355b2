"""The job repeats a lost `disconnect` whatever the clocks show."""
import re
import time
from datetime import datetime, timedelta
from email.utils import formatdate

import pytest

from company import Gateway, sql, undone
from scim import same
from waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.needs("clients"), pytest.mark.application(members=True)]

YEAR_S = 365 * 24 * 3600


@pytest.fixture
def ann(company):
    [user] = company.match("ann")
    company.run_timer()
    company.assert_confirmed()
    return user


def _process(**options):
    return Gateway(**options).app


def _ahead_by(seconds):
    """Returns the options of a gateway behind which Rollcall's clock seems to be ahead."""

    def shift(match):
        moved = datetime.fromisoformat(match[0].decode()) + timedelta(seconds=seconds)
        return moved.isoformat(timespec="milliseconds").encode()

    return {"edit": lambda body: re.sub(rb'(?<="received":")[^"]+', shift, body),
            "date": lambda: formatdate(time.time() + seconds, usegmt=True)}


def _run(app):
    app.call("catch_up")
    same(app.call("failures"), [])


def _report(company, app, person):
    before = company.report()["received"]
    company.assign(person)
    _run(app)
    assert company.report()["received"] != before


def _lose_disconnect(company, ahead_s=0):
    """The call comes from a host whose clock is ahead by so many seconds."""
    _process(before=lambda path: 503).call("disconnect", company.name)
    assert sql("""UPDATE rollcall_items SET data = jsonb_set(
                      data::JSONB, '{time_ms}', to_jsonb((data::JSONB -> 'time_ms')::BIGINT + %s))
                  WHERE kind = 'disconnect' RETURNING id""", ahead_s * 1000)
    same(company.report()["connected"], True)


def _connect_and_restore(company, after_s=0):
    """The header Date has whole seconds, so a differing clock needs some time after the call."""
    later = time.monotonic() + after_s
    with undone():
        company.connect()
        wait_until(lambda: time.monotonic() >= later)
        _report(company, company.app, "later")


def _is_repeated(company, app):
    _run(app)
    same(sql("SELECT id FROM rollcall_items WHERE kind = 'disconnect'"), [])
    return not company.report()["connected"]


@pytest.mark.parametrize("ahead_s", [-YEAR_S, -60, YEAR_S])
def test_a_lost_disconnect_is_repeated(company, ann, ahead_s):
    _lose_disconnect(company, ahead_s=ahead_s)
    assert _is_repeated(company, company.app)


def test_a_restored_call_from_a_fast_clock_does_not_silence_a_later_connection(company, ann):
    _lose_disconnect(company, ahead_s=YEAR_S)
    _connect_and_restore(company)
    assert not _is_repeated(company, company.app)


@pytest.mark.parametrize("is_restored", [False, True])
@pytest.mark.parametrize("ahead_s", [-YEAR_S, 60])
def test_the_date_corrects_rollcalls_clock(company, ann, ahead_s, is_restored):
    _lose_disconnect(company)
    if is_restored:
        _connect_and_restore(company, after_s=2)
    same(_is_repeated(company, _process(**_ahead_by(ahead_s))), not is_restored)


@pytest.mark.parametrize("is_restored", [False, True])
@pytest.mark.parametrize("date", [None, "soon", "Mon, 01 Jan 99999999999 00:00:00 GMT"])
def test_without_a_date_the_clocks_are_taken_to_agree(company, ann, date, is_restored):
    _lose_disconnect(company)
    if is_restored:
        _connect_and_restore(company)
    same(_is_repeated(company, _process(date=lambda: date)), not is_restored)


def test_a_report_from_the_future_proves_no_restore(company, ann):
    _lose_disconnect(company)
    assert _is_repeated(company, _process(edit=_ahead_by(3600)["edit"]))


@pytest.mark.parametrize("is_restored", [False, True])
def test_a_stored_call_without_the_databases_time_is_judged_by_its_hosts(company, ann, is_restored):
    """Libraries before 0.14.0 stored their calls so."""
    _lose_disconnect(company)
    sql("UPDATE rollcall_items SET data = data::JSONB - 'database_ms' WHERE kind = 'disconnect'")
    if is_restored:
        _connect_and_restore(company, after_s=2)
    same(_is_repeated(company, _process(**_ahead_by(60))), not is_restored)


def test_a_malformed_report_postpones_the_call(company, ann):
    _lose_disconnect(company)
    _process(before=lambda path: 200).call("catch_up")
    same(company.report()["connected"], True)
    assert _is_repeated(company, company.app)


@pytest.mark.parametrize("call", ["forget", "rollcall.forget"])
def test_forget_deletes_the_report_that_0_13_0_remembered(company, ann, call):
    sql("INSERT INTO rollcall_items VALUES (%s, 'report', %s, %s)", company.name, company.name,
        '{"sequence": 26, "received_ms": 1799076348257}')
    company.call(call)
    same(sql("SELECT kind FROM rollcall_items WHERE id = %s", company.name), [])
