"""The scripted life of the mirror. A file of tests imports it, and each test gets a new customer.

The tests of five other modules are imported, so that all share one application. In the last
tests, the application's database, a directory or the whole cluster goes back to a backup.
"""
import os

import server
from customer import Customer
from everyday import *  # noqa: F401, F403
from faults import *  # noqa: F401, F403
from job import Refused, raises
from scim import same
from server import api
from stores import *  # noqa: F401, F403
from takeovers import *  # noqa: F401, F403
from verification import *  # noqa: F401, F403
from waiting import wait_until


def test_a_restored_database_catches_up(c):
    c.begin("ann")
    with c.shop.set_back():
        c.leave("ann")
        c.join("bob")
        login = c.ends_with("owner", "bob")["bob"].login
    same(sorted(c.members()), ["ann", "owner"])
    same(c.shop.sign_up(c.email("outsider")), login)
    c.ends_with("owner", "bob")


def test_a_trial_restore_and_a_load_undo_no_joining_and_no_demotion(c):
    c.begin("ann")
    c.idp.set_groups(c.people["ann"], ["Admins"])
    server.back_up()
    c.idp.set_groups(c.people["ann"], [])
    c.join("bob")
    before = c.ends_with("owner", "ann", "bob")
    port = int(os.environ["SECOND_PORT"])
    server.restore("$SECOND_DIR", port, "--trial")
    same([c.run(url=server.url_of(port)), c.run()], [before, before])
    server.delete(c.org)
    server.load(c.org)
    same(c.run(), before)
    c.leave("ann")
    c.ends_with("owner", "bob")


def test_a_restored_cluster_keeps_joiners_in_and_leavers_out(c):
    """Of two further customers, one goes live after the backup, and one is not in it."""
    early, lost = Customer(c.shop, c.jobs), Customer(c.shop, c.jobs)
    c.begin("ann", "bob", "cem")
    early.invite("ann")
    early.connect()
    early.run()
    server.back_up()
    c.leave("cem")
    c.join("dan", "eve")
    before = [c.run(), early.begin("ann", "bob"), lost.begin("ann", "bob")]
    server.restore()
    with raises(Refused, "404"):
        lost.run()
    same([c.run(), early.run(), lost.members()], before)
    c.reports(waiting=["cem"], unmanaged=["dan", "eve"])
    assert any("restored" in warning for warning in c.status["warnings"]), c.status

    c.leave("ann")
    c.delete("bob")
    c.people["dan"].id = None
    c.come_back("dan")
    c.ends_with("owner", "dan", "eve")
    api("DELETE", f"{c.root}/warnings/restored")
    wait_until(lambda: api("GET", f"{c.root}/access?id={c.people['cem'].id}")["confirmed"])
    same(c.ends_with("owner", "dan")["dan"], before[0]["dan"])

    lost.connect()
    lost.run()
    lost.join("new", "bob")
    lost.go_live()
    after = lost.ends_with("owner", "new", "bob")
    same(after["bob"], before[2]["bob"])
    assert after["new"].login != before[2]["ann"].login
