"""The job repeats a lost `disconnect` whatever the clocks show, and beside older libraries."""
import re
import time
from datetime import datetime, timedelta
from email.utils import formatdate
from pathlib import Path

import pytest

from company import Gateway, sql, undone
from packages import install, tree_of
from scim import same
from waiting import wait_until

pytestmark = [
    pytest.mark.group("database/members_clocks_in_{language}"),
    pytest.mark.needs("clients", "0.12.0", "0.13.0"),
    pytest.mark.application(members=True, report=True),
]

YEAR_S = 365 * 24 * 3600


@pytest.fixture
def ann(company):
    [user] = company.begin("ann")
    company.run_timer()
    company.assert_confirmed()
    return user


@pytest.fixture
def process(language, tmp_path, monkeypatch):
    """Returns a function that starts an application on the library of a release, or on "new"."""

    def start(release, **options):
        with monkeypatch.context() as patch:
            if release != "new":
                patch.setenv("LIBRARIES", str(libraries_of(release, patch)))
            return Gateway(report=True, **options).app

    def libraries_of(release, patch):
        if language == "python":
            return tree_of(release) / "app/clients"
        folder = tmp_path / release
        if not folder.exists():
            folder.mkdir()
            patch.chdir(folder)
            install(language, "old", release)
            Path("typescript").symlink_to("old/node_modules/rollcall-client")
        return folder

    return start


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


def _lose_disconnect(company, process, release="new", ahead_s=0):
    """The call comes from a host whose clock is ahead by so many seconds."""
    process(release, before=lambda path: 503).call("disconnect", company.name)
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
def test_a_lost_disconnect_is_repeated(company, ann, process, ahead_s):
    _lose_disconnect(company, process, ahead_s=ahead_s)
    assert _is_repeated(company, company.app)


def test_a_restored_call_from_a_fast_clock_does_not_silence_a_later_connection(
        company, ann, process):
    _lose_disconnect(company, process, ahead_s=YEAR_S)
    _connect_and_restore(company)
    assert not _is_repeated(company, company.app)


@pytest.mark.parametrize("is_restored", [False, True])
@pytest.mark.parametrize("caller, ahead_s", [("new", -YEAR_S), ("new", 60), ("0.12.0", 60)])
def test_the_date_corrects_rollcalls_clock(company, ann, process, caller, ahead_s, is_restored):
    _lose_disconnect(company, process, caller)
    if is_restored:
        _connect_and_restore(company, after_s=2)
    same(_is_repeated(company, process("new", **_ahead_by(ahead_s))), not is_restored)


@pytest.mark.parametrize("is_restored", [False, True])
@pytest.mark.parametrize("date", [None, "soon", "Mon, 01 Jan 99999999999 00:00:00 GMT"])
def test_without_a_date_the_clocks_are_taken_to_agree(company, ann, process, date, is_restored):
    _lose_disconnect(company, process)
    if is_restored:
        _connect_and_restore(company)
    same(_is_repeated(company, process("new", date=lambda: date)), not is_restored)


def test_a_report_from_the_future_proves_no_restore(company, ann, process):
    _lose_disconnect(company, process)
    assert _is_repeated(company, process("new", edit=_ahead_by(3600)["edit"]))


@pytest.mark.parametrize("reporters, caller, job", [
    (["new", "0.12.0"], "new", "new"),
    (["0.13.0", "0.12.0"], "new", "new"),
    (["0.13.0", "0.12.0"], "0.13.0", "new"),
    (["0.13.0", "new"], "0.13.0", "0.13.0"),
    (["0.13.0", "new"], "new", "0.13.0"),
    (["new"], "new", "0.12.0"),
], ids=lambda value: "_then_".join(value) if isinstance(value, list) else value)
def test_releases_may_be_mixed(company, ann, process, reporters, caller, job):
    for number, release in enumerate(reporters):
        _report(company, process(release), f"joiner{number}")
    _lose_disconnect(company, process, caller)
    assert _is_repeated(company, process(job))


@pytest.mark.parametrize("caller, job", [("0.13.0", "new"), ("new", "0.13.0")])
def test_a_restore_is_noticed_beside_0_13_0(company, ann, process, caller, job):
    _report(company, process("0.13.0"), "joiner")
    _lose_disconnect(company, process, caller)
    _connect_and_restore(company)
    assert not _is_repeated(company, process(job))


def test_a_call_of_0_13_0_from_a_slow_clock_is_repeated(company, ann, process):
    _report(company, process("0.13.0"), "joiner")
    _lose_disconnect(company, process, "0.13.0", ahead_s=-YEAR_S)
    assert _is_repeated(company, company.app)


def test_a_malformed_report_postpones_the_call(company, ann, process):
    _lose_disconnect(company, process)
    process("new", before=lambda path: 200).call("catch_up")
    same(company.report()["connected"], True)
    assert _is_repeated(company, company.app)


@pytest.mark.parametrize("call", ["forget", "rollcall.forget"])
def test_forget_deletes_the_report_that_0_13_0_remembered(company, ann, process, call):
    _report(company, process("0.13.0"), "joiner")
    company.call(call)
    same(sql("SELECT kind FROM rollcall_items WHERE id = %s", company.name), [])
