"""What uses up the wait for locks, and locked tables: rule 17 of app/clients/mirror/README.md."""
from concurrent.futures import ThreadPoolExecutor, wait
from threading import Event
from time import sleep

import pytest

from customer import Customer
from job import Refused, raises
from lock_cases import *  # noqa: F401, F403
from lock_cases import LIMIT_S
from scim import same
from shop import pairs
from web import PATIENCE_S

#: These servers have separate limits for rows and tables. PostgreSQL has one, as in locks_test.py.
PAIRS = pairs(["go", "php", "ruby"], ["mariadb"]) + pairs(["java"], ["mysql"])
pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language, database", PAIRS, scope="module"),
]
LEAVERS = [f"leaver{number}" for number in range(8)]
#: A run takes longer than this if each leaver's step gets the whole limit.
TOO_LONG_S = LIMIT_S * (len(LEAVERS) - 1)


def _locking_members(c: Customer, *logins: str):
    rows = c.shop.sql("SELECT id, login_id FROM memberships WHERE org = %s", c.org)
    ids = [row for row, login in rows if str(login) in logins]
    return c.shop.locking("memberships", "id", *ids)


def _leave(c: Customer, *names: str) -> list[str]:
    """Returns the leavers' logins, in the order of their removals."""
    members = c.begin(*names)
    c.leave(*names)
    return sorted(members[name].login for name in names)


def test_a_slow_failure_keeps_no_busy_leaver_in(c: Customer) -> None:
    def watch(login: str, **_: str) -> str:
        if login == slow:
            sleep(LIMIT_S)
            return "fail"
        if login == busy:
            has_begun.set()
        return "run"

    slow, busy = _leave(c, "ann", "bob")
    has_begun = Event()
    with ThreadPoolExecutor() as threads, _locking_members(c, busy):
        run = threads.submit(c.jobs[0].call, "catch_up", c.org, watch)
        assert has_begun.wait(PATIENCE_S)
        wait([run], 1.5)  # This outlasts the lowest limit, which is a second in MySQL.
    same([run.result()["failing"], len(c.members())], [[slow], 2])


@pytest.mark.parametrize("verdict", ["wrap", "quote"])
def test_a_timeout_counts_inside_the_callbacks_own_error(c: Customer, verdict: str) -> None:
    logins = _leave(c, *LEAVERS)
    with ThreadPoolExecutor() as threads, _locking_members(c, *logins):
        run = threads.submit(c.jobs[0].call, "catch_up", c.org, lambda **_: verdict)
        same(run.result(TOO_LONG_S)["failing"], logins)


def test_a_locked_table_holds_the_steps_for_one_limit(c: Customer) -> None:
    query = "SELECT @@lock_wait_timeout"
    logins = _leave(c, *LEAVERS)
    with ThreadPoolExecutor() as threads, c.shop.locking_table("memberships", readable=True):
        run = threads.submit(c.jobs[0].call, "catch_up", c.org)
        same(run.result(TOO_LONG_S)["failing"], logins)
    same(c.jobs[0].call("sql", c.org, query=query), str(c.shop.sql(query)[0][0]))
    c.ends_with("owner")


@pytest.mark.parametrize("table", ["memberships", "rollcall_links"])
def test_an_unreadable_table_ends_the_run(c: Customer, table: str) -> None:
    _leave(c, "ann")
    with ThreadPoolExecutor() as threads, c.shop.locking_table(table, readable=False):
        with raises(Refused, "timeout"):
            threads.submit(c.jobs[0].call, "catch_up", c.org).result(TOO_LONG_S)
    c.ends_with("owner")


def test_disconnect_waits_for_a_table_that_ends_the_run(c: Customer) -> None:
    c.begin()
    c.jobs[1].call("sql", c.org, query="SELECT 1")
    with ThreadPoolExecutor() as threads:
        with c.shop.locking_table("rollcall_directories", readable=False):
            disconnected = threads.submit(c.jobs[1].call, "disconnect", c.org)
            with raises(Refused, "timeout"):
                threads.submit(c.jobs[0].call, "catch_up", c.org).result(TOO_LONG_S)
            assert not wait([disconnected], 1).done
    disconnected.result()
    same(c.report()["connected"], False)


def test_an_acceptance_has_the_limit_too(c: Customer) -> None:
    c.begin()
    invitation = {"org": c.org, "email": c.email("gil"), "expires": "2999-01-01T00:00:00Z",
                  "guest": True}
    with ThreadPoolExecutor() as threads, c.shop.locking_table("memberships", readable=True):
        accepted = threads.submit(c.jobs[0].call, "accept", c.org, invitation=invitation)
        with raises(Refused, "timeout"):
            accepted.result(TOO_LONG_S)
    same(c.login("gil"), None)
