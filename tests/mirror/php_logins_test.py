"""The example's store in PHP, and PHP's habit of turning numeric array keys into integers."""
import pytest

from customer import Customer
from job import Refused, raises
from scim import same
from shop import pairs

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language, database", pairs(["php"], ["postgresql", "sqlite"]),
                            scope="module"),
]


@pytest.mark.parametrize("customers", [["maple", "oak"], [7, 8], ["2e3", "2000"]], ids=str)
def test_the_store_passes_the_check(c: Customer, customers: list) -> None:
    c.jobs[0].call("check", c.org, customers=customers)


def test_the_check_needs_two_customers(c: Customer) -> None:
    with raises(Refused, "two different customers"):
        c.jobs[0].call("check", c.org, customers=[7, "7"])


def test_a_numeric_customer_is_told_from_one_with_the_same_value(c: Customer) -> None:
    c.org, c.root = "1000", "/directories/1000"
    before = c.begin("ann", "bob")
    c.shop.invite("1e3", before["bob"].login, "owner")
    c.idp.set_groups(c.people["bob"], ["Admins"])
    c.rename("ann", "anna")
    c.rename("bob", "robert")
    after = c.ends_with("owner", "anna", "bob")
    same([after["anna"], after["bob"].role], [before["ann"], "admin"])
