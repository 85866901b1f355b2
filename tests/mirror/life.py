"""The scripted life of the mirror. A file of tests imports it, and each test gets a new customer.

The tests of four other modules are imported, so that all share one application. They run on every
pair of client and database. decisions.py has the part that runs once for each language.
"""
from everyday import *  # noqa: F401, F403
from faults import *  # noqa: F401, F403
from scim import same
from stores import *  # noqa: F401, F403
from takeovers import *  # noqa: F401, F403


def test_a_restored_database_catches_up(c):
    c.begin("ann")
    with c.shop.set_back():
        c.leave("ann")
        c.join("bob")
        login = c.ends_with("owner", "bob")["bob"].login
    same(sorted(c.members()), ["ann", "owner"])
    same(c.shop.sign_up(c.email("outsider")), login)
    c.ends_with("owner", "bob")
