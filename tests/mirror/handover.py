"""Replaces the mirror's file in a released application, and goes back."""
from collections.abc import Callable, Iterator
from contextlib import closing

import pytest

from customer import EACH_LANGUAGE, Customer
from harness import STACK
from job import ROOT, Job, build, has_domains
from scim import FRONT, same
from server import new_token, url_of
from takeovers import Silent


def marks(release: str, *further: object, **variables: object) -> list:
    """`further` has the languages, with their databases, that older releases lack."""
    return [
        pytest.mark.group("mirror/{language}_shares_its_links_with_" + release.replace(".", "_")),
        pytest.mark.needs("mirror", release),
        pytest.mark.cluster(RELEASE=release, **variables),
        pytest.mark.parametrize("language, database", [*EACH_LANGUAGE, *further], scope="module"),
    ]


@pytest.fixture(scope="module")
def new_job(new_customer: Callable[[], Customer], language: str) -> Iterator[Job]:
    command = build(language, STACK / "new", mirror_tree=ROOT)
    with closing(Job(command, STACK / "job.log", url_of(FRONT), new_token("support"))) as job:
        yield job


def _hand_over(c: Customer, first: Job, second: Job) -> None:
    c.jobs = [first]
    assert ("/setup/?domains#" if has_domains() else "/setup/#") in c.connect()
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


def test_the_new_mirror_continues_on_the_released_links(c: Customer, new_job: Job) -> None:
    _hand_over(c, c.jobs[0], new_job)


def test_the_released_mirror_continues_on_the_new_links(c: Customer, new_job: Job) -> None:
    _hand_over(c, new_job, c.jobs[0])
