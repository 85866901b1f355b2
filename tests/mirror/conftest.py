"""A file of tests sets the parameters `language` and `database`, with the scope of its module."""
from collections.abc import Callable, Iterator

import pytest

import local_stack
from customer import Customer, Install, application, by_the_guide

pytest.register_assert_rewrite("decisions", "everyday", "faults", "handover", "imported",
                               "invitations", "life", "logins_cases", "skews", "stores",
                               "takeovers", "tied", "uploads", "verification")


@pytest.fixture(scope="module")
def install(language: str) -> Install:
    """A framework's file of tests overrides this fixture, to use its own migration and program."""
    return by_the_guide(language)


@pytest.fixture(scope="module")
def new_customer(request: pytest.FixtureRequest, install: Install,
                 database: str) -> Iterator[Callable[[], Customer]]:
    """Tests restore the cluster, so each application has its own, as the mark `cluster` sets it."""
    mark = request.node.get_closest_marker("cluster")
    with local_stack.running(**(mark.kwargs if mark else {})):
        with application(install, database) as create:
            yield create


@pytest.fixture
def c(new_customer: Callable[[], Customer]) -> Customer:
    return new_customer()
