"""A file of tests sets the parameters `language` and `database`, with the scope of its module."""
import os
from collections.abc import Callable, Iterator
from pathlib import Path
from unittest.mock import patch

import pytest

import local_stack
from customer import Customer, Install, application, by_the_guide

pytest.register_assert_rewrite("decisions", "everyday", "faults", "handover", "imported",
                               "invitations", "life", "lock_cases", "logins_cases", "profile_cases",
                               "rehearsals", "report_cases", "skews", "stores", "takeovers",
                               "tied", "uploads", "verification", "withdrawal_cases")

#: Ruby starts with cached bytecode, and with a heap that holds Active Record without collections.
RUBY_VARIABLES = {"RUBYLIB": str(Path(__file__).parent), "RUBYOPT": "-rcompile_cache",
                  "RUBY_GC_HEAP_INIT_SLOTS": "600000", "RUBY_GC_MALLOC_LIMIT": "64000000",
                  "RUBY_GC_OLDMALLOC_LIMIT": "64000000"}


@pytest.fixture(scope="module", autouse=True)
def _quick_ruby(_surroundings: None) -> Iterator[None]:
    with patch.dict(os.environ, RUBY_VARIABLES):
        yield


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
