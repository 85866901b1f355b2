"""The scripted life with the example for GORM, soft deletes, nested transactions and a replica."""
from itertools import product
from pathlib import Path

import pytest

from customer import Customer, Install, by_the_guide
from life import *  # noqa: F401, F403
from scim import same
from shop import Shop

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language, database", [("gorm", "postgresql")], scope="module"),
]


@pytest.fixture(scope="module")
def install(language: str) -> Install:
    """Adds the columns of `gorm.Model`."""
    def with_soft_delete(shop: Shop, folder: Path) -> list:
        for table, column in product(["logins", "memberships"], ["created", "updated", "deleted"]):
            shop.sql(f"ALTER TABLE {table} ADD {column}_at timestamptz")
        shop.is_member = "memberships.deleted_at IS NULL"
        return by_the_guide(language)(shop, folder)

    return with_soft_delete


def test_a_hidden_membership_blocks_no_return(c: Customer) -> None:
    before = c.begin("ann", "bob")
    c.shop.sql("UPDATE memberships SET deleted_at = CURRENT_TIMESTAMP WHERE login_id = %s",
               before["bob"].login)
    c.leave("ann", "bob")
    c.ends_with("owner")
    c.come_back("ann", "bob")
    same(c.run(), before)
    c.reports()


def test_a_hidden_login_blocks_no_demotion_and_is_given_to_nobody(c: Customer) -> None:
    c.begin("ann")
    c.idp.set_groups(c.people["ann"], ["Admins"])
    c.run()
    for name in "anna", "bob":
        c.shop.sql("UPDATE logins SET deleted_at = CURRENT_TIMESTAMP WHERE id = %s",
                   c.shop.sign_up(c.email(name)))
    c.rename("ann", "anna")
    c.idp.set_groups(c.people["anna"], [])
    c.join("bob")
    same(c.ends_with("owner", "ann")["ann"].role, "member")
    c.reports(waiting=["bob"])


def test_the_store_passes_the_check(c: Customer) -> None:
    c.jobs[0].call("check", c.org)


def test_an_invitation_revives_a_hidden_membership_but_no_hidden_login(c: Customer) -> None:
    c.begin()
    gil = c.invite("gil", "guest")
    c.shop.sql("UPDATE memberships SET deleted_at = CURRENT_TIMESTAMP WHERE login_id = %s", gil)
    c.shop.sql("UPDATE logins SET deleted_at = CURRENT_TIMESTAMP WHERE id = %s",
               c.shop.sign_up(c.email("hal")))
    for name, login, refusal in ("gil", gil, ""), ("hal", "", "conflict"):
        invitation = {"email": c.email(name), "expires": "2999-01-01T00:00:00Z", "guest": True}
        same(c.jobs[0].call("accept", c.org, invitation=invitation),
             {"login": login, "refusal": refusal})
    same(c.ends_with("owner", "gil")["gil"].role, "guest")
