"""Rule 17 of app/clients/mirror/README.md, for locked rows."""
from concurrent.futures import ThreadPoolExecutor
from time import monotonic

from customer import Customer
from scim import same
from web import PATIENCE_S

LIMIT_S = 5


def _sql(c: Customer, query: str) -> str:
    return c.jobs[0].call("sql", c.org, query=query)


def _set_limit(c: Customer, seconds: int) -> None:
    if c.shop.database == "postgresql":
        _sql(c, f"SET lock_timeout = '{seconds}s'")
    else:
        _sql(c, f"SET SESSION innodb_lock_wait_timeout = {seconds}")


def _limit(c: Customer) -> int:
    is_postgresql = c.shop.database == "postgresql"
    shown = _sql(c, "SHOW lock_timeout" if is_postgresql else "SELECT @@innodb_lock_wait_timeout")
    return int(shown.removesuffix("s"))


def _catch_up(c: Customer) -> dict:
    return c.jobs[0].call("catch_up", c.org)


def _leaves_the_limit_of_the_callers_transaction(c: Customer) -> None:
    c.join("ann")
    c.ends_with("owner", "ann")
    c.leave("ann")
    _set_limit(c, 3001)
    _sql(c, "BEGIN")
    _catch_up(c)
    limit = _limit(c)
    _sql(c, "COMMIT")
    same([limit, list(c.members())], [3001, ["owner"]])


def test_locked_rows_use_up_one_limit_and_hold_up_no_other_leaver(c: Customer,
                                                                  language: str) -> None:
    locked = [f"locked{number}" for number in range(8)]
    before = c.begin(*locked, "free")
    c.leave(*locked, "free")
    _set_limit(c, 3001)
    logins = [before[name].login for name in locked]
    rows = c.shop.sql("SELECT id, login_id FROM memberships WHERE org = %s", c.org)
    ids = [row for row, login in rows if str(login) in logins]
    with ThreadPoolExecutor() as threads, c.shop.locking("memberships", "id", *ids):
        status = threads.submit(_catch_up, c).result(LIMIT_S * (len(locked) - 1))
    same([sorted(status["failing"]), c.report()["remaining"]], [sorted(logins), len(locked)])
    same([sorted(c.members()), _limit(c)], [[*locked, "owner"], 3001])
    c.ends_with("owner")
    same(_limit(c), 3001)
    if language == "php":  # Go and Java join no transaction, and rails_test.py checks Ruby.
        _leaves_the_limit_of_the_callers_transaction(c)


def test_disconnect_still_waits_when_the_job_has_given_up(c: Customer) -> None:
    login = c.begin("ann")["ann"].login
    c.leave("ann")
    c.jobs[1].call("sql", c.org, query="SELECT 1")
    with ThreadPoolExecutor() as threads:
        with c.shop.locking("rollcall_directories", "customer", c.org):
            disconnected = threads.submit(c.jobs[1].call, "disconnect", c.org)
            same(threads.submit(_catch_up, c).result(PATIENCE_S)["failing"], [login])

            # A stricter limit of the application's holds. This run also outlasts the first limit.
            _set_limit(c, 1)
            start = monotonic()
            same(_catch_up(c)["failing"], [login])
            assert monotonic() - start < LIMIT_S
            assert not disconnected.done()
        disconnected.result(PATIENCE_S)
    same([_limit(c), _catch_up(c)["state"]], [1, "off"])
    _set_limit(c, 3001)  # Later tests use this connection.
