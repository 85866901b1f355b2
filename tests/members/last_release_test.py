"""Upgrades the library under the last release's guide, and goes back.

clients/released_members_test.py describes the customer.
"""
import pytest

from needs import LAST_RELEASE
from one_page_app import Guide, deployed, request, roles, serving, status
from released_members_test import SETTLED, Customer, by_name, deliver, settle
from scim import same

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients"),
    pytest.mark.parametrize("framework", ["django", "express"]),
]


def _lacks_an_owner(guide, org):
    return any("last owner" in warning for warning in status(guide, org)["warnings"])


def _hand_over(guide, org, first, second):
    customer = Customer(org)
    with serving(guide, first):
        deliver(True)
        customer.fill()
    with serving(guide, second):
        settle(guide, org)
        customer.connect()
        same([customer.members(), _lacks_an_owner(guide, org)], [SETTLED, False])
        customer.change("bob", "active", True)
        customer.change("ann", "emails", [{"value": customer.email("anna")}])
        customer.assign("late")
        for name in "cy", "owner", "joiner":
            customer.change(name, "active", False)
        staying = {"anna": "admin", "bob": "member", "late": "member"}
        same([customer.members(), _lacks_an_owner(guide, org)], [staying, True])
    with serving(guide, first):
        request("POST", "/timer")
        same([customer.members(), _lacks_an_owner(guide, org)], [staying, True])
        customer.change("late", "active", False)
        customer.change("joiner", "active", True)
        same(sorted(customer.members()), ["anna", "bob", "joiner"])


def the_new_library_continues_on_the_released_rows(guide):
    _hand_over(guide, "oak", "old", "new")


def the_released_library_continues_on_the_new_rows(guide):
    _hand_over(guide, "elm", "new", "old")


def the_released_library_gets_the_late_webhook_of_a_leaver_whom_the_timer_closed(guide):
    customer = Customer("ash")
    with serving(guide, "new"):
        customer.fill()
        settle(guide, "ash")
        deliver(False)
        for name in "ann", "joiner":
            customer.change(name, "active", False)
        request("POST", "/timer")
        same(sorted(by_name(roles("ash"))), ["cy", "cy2", "owner"])
    with serving(guide, "old"):
        request("POST", "/timer")
        same(sorted(by_name(roles("ash"))), ["cy", "cy2", "owner"])
        customer.change("ann", "active", True)
        deliver(True)
        same(sorted(customer.members()), ["ann", "cy", "cy2", "owner"])


@pytest.mark.needs("last_release")
def test_both_libraries_share_the_rows(own_cluster, framework: str) -> None:
    guide = Guide(framework, LAST_RELEASE)
    with deployed(guide, "old", "new"):
        the_new_library_continues_on_the_released_rows(guide)
        the_released_library_continues_on_the_new_rows(guide)
        the_released_library_gets_the_late_webhook_of_a_leaver_whom_the_timer_closed(guide)
