"""The Java library with plain JDBC and its own SQL files, on both kinds of server."""
from contextlib import suppress

import pytest

from customer import Customer
from jdbc import falling_silent
from job import Refused, raises
from scim import same
from server import before, response
from shop import pairs

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language, database", pairs(["java"], ["postgresql", "mariadb"]),
                            scope="module"),
]


def test_check_logins_passes_twice_on_one_database(c: Customer) -> None:
    same([c.jobs[0].call("check", c.org) for _ in range(2)], [None, None])


@pytest.mark.parametrize("method", ["addLogin", "setEmail", "endCredentials", "addMember",
                                    "setRoles", "removeMember"])
def test_check_logins_finds_a_write_outside_the_transaction(c: Customer, method: str) -> None:
    with raises(Refused, f"`{method}` must write in the mirror's transaction"):
        c.jobs[0].call("check", c.org, detached=method)


def test_the_links_tell_similar_logins_apart(c: Customer) -> None:
    for login in "ab", "aB", "áb", "ab ":
        c.shop.sql("INSERT INTO rollcall_links (customer, login, user_id, user_key, state) "
                   "VALUES (%s, %s, '', '', '')", c.org, login)
    same(c.shop.sql("SELECT login FROM rollcall_links WHERE login = 'ab'"), [("ab",)])


def test_a_disconnected_customer_is_listed(c: Customer) -> None:
    c.connect()
    c.jobs[0].call("disconnect", c.org)
    assert c.org in c.jobs[0].call("customers", c.org)


def test_an_error_of_the_jvm_keeps_no_other_leaver_in(c: Customer) -> None:
    ann = c.begin("ann", "bob")["ann"].login
    c.leave("ann", "bob")
    c.ends_with("owner", "ann", watch=lambda login, **_: "overflow" if login == ann else "run")
    c.reports(failing=["ann"])


def test_a_logged_failure_shows_no_token(c: Customer) -> None:
    job = c.jobs[0]
    token = job.defaults["token"]
    c.begin()
    c.join("ann")
    with before("/(report|domains)", lambda: response({"detail": f"<{token}>"}, 502)) as url:
        c.run(url=url)
    log = job.log.read_text()
    assert "/report: status 502 <>" in log and "/domains: status 502 <>" in log
    assert token not in log


@pytest.mark.parametrize("statement", ["FROM rollcall_directories", "DELETE FROM memberships",
                                       "COMMIT"])
def test_a_silent_connection_delays_a_removal_by_one_run(c: Customer, statement: str) -> None:
    c.begin("ann")
    c.leave("ann")
    c.jobs[0].close()  # An older connection may name a prepared statement instead of sending it.
    with falling_silent(statement), suppress(Refused):
        c.jobs[0].call("catch_up", c.org, database_timeout=2)
    c.ends_with("owner")
