"""Whether the job repeats a lost `disconnect` does not depend on the application's clock."""
import pytest

from company import Gateway, sql, undone
from scim import same

pytestmark = [
    pytest.mark.group("database/members_clocks_in_{language}"),
    pytest.mark.needs("clients"),
    pytest.mark.application(members=True, report=True),
]

YEAR_S = 365 * 24 * 3600


@pytest.fixture
def ann(company):
    [user] = company.begin("ann")
    company.run_timer()
    company.assert_confirmed()
    return user


def _lose_disconnect(company, ahead_s):
    """The call comes from a host whose clock is ahead by so many seconds."""
    Gateway(lambda path: 503, report=True).app.call("disconnect", company.name)
    assert sql("""UPDATE rollcall_items SET data = jsonb_set(
                      data::JSONB, '{time_ms}', to_jsonb((data::JSONB -> 'time_ms')::BIGINT + %s))
                  WHERE kind = 'disconnect' RETURNING id""", ahead_s * 1000)
    same(company.report()["connected"], True)


def _is_repeated(company):
    company.run_timer()
    return not company.report()["connected"]


def _as_before_0_13_0():
    sql("DELETE FROM rollcall_items WHERE kind = 'report'")


@pytest.mark.parametrize("ahead_s", [-YEAR_S, -60, YEAR_S])
def test_a_lost_disconnect_is_repeated(company, ann, ahead_s):
    _lose_disconnect(company, ahead_s)
    assert _is_repeated(company)


def test_a_restored_call_from_a_fast_clock_does_not_silence_a_later_connection(company, ann):
    _lose_disconnect(company, YEAR_S)
    with undone():
        company.connect()
        company.run_timer()
    assert not _is_repeated(company)


@pytest.mark.parametrize("is_restored", [False, True])
def test_the_sequence_decides_if_the_outage_began_right_after_a_report(company, ann, is_restored):
    company.deactivate(ann)
    Gateway(lambda path: not company.report()["unconfirmed_since"] and 503,
            report=True).app.call("catch_up")
    company.assert_confirmed()
    _lose_disconnect(company, -YEAR_S)
    if is_restored:
        with undone():
            company.connect()
            company.assign("bob")
            company.run_timer()
    same(_is_repeated(company), not is_restored)


def test_one_quiet_run_learns_the_report_of_an_older_library(company, ann):
    _as_before_0_13_0()
    company.run_timer()
    _lose_disconnect(company, -YEAR_S)
    assert _is_repeated(company)


@pytest.mark.parametrize("ahead_s, is_repeated", [(-290, True), (-3600, False)])
def test_the_call_of_an_older_library_is_allowed_five_minutes(company, ann, ahead_s, is_repeated):
    _lose_disconnect(company, ahead_s)
    _as_before_0_13_0()
    same(_is_repeated(company), is_repeated)


def test_a_malformed_report_postpones_the_call(company, ann):
    _lose_disconnect(company, 0)
    Gateway(lambda path: 200, report=True).app.call("catch_up")
    same(company.report()["connected"], True)
    assert _is_repeated(company)


@pytest.mark.parametrize("is_running", [False, True])
def test_forget_deletes_the_remembered_report(company, ann, is_running):
    def forget_before_the_answer(path):
        if gateway.paths.count(f"{company.root}/report") == 3 and company.library_rows():
            company.call("forget")

    if is_running:
        company.deactivate(ann)
        gateway = Gateway(after=forget_before_the_answer, report=True)
        gateway.app.call("catch_up")
    else:
        company.call("forget")
    same(sql("SELECT kind FROM rollcall_items WHERE id = %s", company.name), [])


def test_the_class_rollcall_forgets_the_remembered_report_too(company, ann):
    company.call("rollcall.forget")
    same(sql("SELECT kind FROM rollcall_items WHERE id = %s", company.name), [])
