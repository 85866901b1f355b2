"""The migration, which only Go offers because it has no framework, and the example's store."""
from concurrent.futures import ThreadPoolExecutor

import pytest

from customer import Customer, Install
from job import build
from scim import same
from shop import DATABASES, pairs

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language, database", pairs(["go"], DATABASES), scope="module"),
]


@pytest.fixture(scope="module")
def install(language: str) -> Install:
    return lambda _shop, folder: build(language, folder)


def test_each_start_may_migrate_and_finds_all_customers(c: Customer) -> None:
    with ThreadPoolExecutor() as threads:
        list(threads.map(lambda job: job.call("migrate", ""), c.jobs))
    gone = Customer(c.shop, c.jobs)
    gone.connect()
    c.jobs[0].call("disconnect", gone.org)
    c.begin("ann")
    c.jobs[0].call("migrate", "")
    same(c.jobs[0].call("customers", ""), sorted([c.org, gone.org]))
    c.leave("ann")
    c.ends_with("owner")

    logins = ["aB", "Ab", "Ab ", "🙂", "🙃"]
    for login in logins:
        c.shop.sql("""INSERT INTO rollcall_links (customer, login, user_id, user_key, state)
                      VALUES ('exact', %s, '', '', '')""", login)
    same(len(c.shop.sql("SELECT id FROM rollcall_links WHERE customer = 'exact'")), len(logins))


def test_the_store_passes_the_check(c: Customer) -> None:
    c.jobs[0].call("migrate", "")
    c.jobs[0].call("check", c.org)


def test_a_verified_login_without_an_email_blocks_no_removal(c: Customer) -> None:
    c.jobs[0].call("migrate", "")
    before = c.begin("ann", "bob")
    c.shop.set_email(before["bob"].login, None)
    c.idp.set_groups(c.people["bob"], ["Admins"])
    c.leave("ann")
    assert not c.jobs[0].call("catch_up", c.org)["failing"]
    same({str(login): role for _, login, role in c.shop.members(c.org)},
         {before["owner"].login: "owner", before["bob"].login: "admin"})
