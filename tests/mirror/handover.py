"""Replaces the mirror in an application of the last release's guides, and goes back."""
from collections.abc import Callable, Iterator
from contextlib import closing

import pytest

from customer import Customer
from harness import STACK
from job import Job, build
from needs import LAST_TREE
from scim import FRONT, same
from server import failing_requests, new_token, url_of
from takeovers import Silent


@pytest.fixture(scope="module")
def old_job(new_customer: Callable[[], Customer], language: str) -> Iterator[Job]:
    command = build(language, STACK / "old", mirror_tree=LAST_TREE)
    with closing(Job(command, STACK / "job.log", url_of(FRONT), new_token("support"))) as job:
        yield job


def _hand_over(c: Customer, first: Job, second: Job) -> None:
    c.jobs = [first]
    assert "/setup/?domains#" in c.connect()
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

    # One mirror begins a removal, and the other finishes it.
    c.leave("bob")
    c.run(watch=Silent(before["bob"].login))
    c.jobs = [second]
    c.join("bob")
    c.run(watch=Silent(before["bob"].login))
    c.reports(unmanaged=["gil"], failing=["bob"], waiting=["bob", "cem"])
    c.ends_with("owner", "dan", "gil")


def test_the_new_mirror_continues_on_the_released_links(c: Customer, old_job: Job) -> None:
    _hand_over(c, old_job, c.jobs[0])


def test_the_released_mirror_continues_on_the_new_links(c: Customer, old_job: Job) -> None:
    _hand_over(c, c.jobs[0], old_job)


def test_the_released_mirror_gives_a_tied_member_nothing_and_keeps_the_tie(c: Customer,
                                                                           old_job: Job) -> None:
    new_job = c.jobs[0]
    c.begin()
    c.invite("ann", verified=False)
    c.join("ann", groups=["Admins"])
    tied = c.run()
    c.rename("ann", "outanna")
    c.jobs = [old_job]
    same(c.run(), tied)
    c.leave("outanna")
    c.run()
    c.jobs = [new_job]
    c.ends_with("owner")


def test_the_released_mirror_continues_after_a_lost_disconnect(c: Customer, old_job: Job) -> None:
    new_job = c.jobs[0]
    c.connect()
    c.run()
    with failing_requests(lambda: True) as url:
        new_job.call("disconnect", c.org, url=url)
    c.jobs = [old_job]
    c.run()
    same(c.status["state"], "off")
    c.begin("ann", "bob")
    for job, leaver in (old_job, "ann"), (new_job, "bob"):
        c.jobs = [job]
        c.leave(leaver)
        assert leaver not in c.run()
        assert c.is_confirmed()
