#!/usr/bin/python3 -B
# test: mirror/go_shares_its_links_with_0_10_0 needs=mirror
#   needs=0.10.0 RELEASE=0.10.0 go postgresql
# test: mirror/ruby_shares_its_links_with_0_10_0 needs=mirror
#   needs=0.10.0 RELEASE=0.10.0 ruby postgresql
# test: mirror/php_shares_its_links_with_0_10_0 needs=mirror
#   needs=0.10.0 RELEASE=0.10.0 php mariadb
"""Replaces the mirror's file in a released application, and goes back. The server is today's."""
import sys
from contextlib import closing

from customer import Customer, application
from harness import STACK, cases_of, passes, report
from job import ROOT, Job, build
from scim import FRONT, same
from server import new_token, url_of

LANGUAGE, DATABASE = sys.argv[1:]


def _hand_over(c: Customer, first: Job, second: Job) -> None:
    c.jobs = [first]
    before = c.begin("ann", "bob", "cem", "dan")
    c.invite("gil", "guest")
    c.leave("bob", "cem")
    settled = c.ends_with("owner", "ann", "dan", "gil")

    # Only the stored links tell who was renamed, and that the new Cem is another person.
    c.jobs = [second]
    same(c.run(), settled)
    c.rename("ann", "anna")
    c.idp.set_groups(c.people["anna"], ["Admins"])
    c.come_back("bob")
    c.join("cem", "eve")
    c.delete("dan")
    after = c.ends_with("owner", "anna", "bob", "eve", "gil")
    same([after["anna"], after["bob"]], [[before["ann"].login, "admin"], before["bob"]])
    c.reports(unmanaged=["gil"], waiting=["cem"])

    c.jobs = [first]
    same(c.run(), after)
    c.leave("anna", "eve")
    c.come_back("dan")
    same(c.ends_with("owner", "bob", "dan", "gil")["dan"], before["dan"])
    c.reports(unmanaged=["gil"], waiting=["cem"])


def the_new_mirror_continues_on_the_released_links(c: Customer) -> None:
    _hand_over(c, c.jobs[0], new_job)


def the_released_mirror_continues_on_the_new_links(c: Customer) -> None:
    _hand_over(c, new_job, c.jobs[0])


command = build(LANGUAGE, STACK / "new", mirror_tree=ROOT)
new_job = Job(command, STACK / "job.log", url_of(FRONT), new_token("support"))
with application(LANGUAGE, DATABASE) as new_customer, closing(new_job):
    report([passes(case, lambda: [new_customer()]) for case in cases_of(globals())])
