"""Runs some tests of a file at the same time, on the file's cluster.

The first of them runs all that are selected. Each test then reports its own outcome.
"""
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

import pytest

from scim import Directory
from web import connections

Case = Callable[[Directory], Any]
Outcomes = dict[Case, Future]
OUTCOMES = pytest.StashKey[Outcomes]()


def joint_test(case: Case, run_all: Callable[[list[Case]], Outcomes]) -> Callable[..., None]:
    """All such tests of a file must have the same `run_all`."""
    def test(request: pytest.FixtureRequest, cluster: object) -> None:
        file = request.node.parent
        if OUTCOMES not in file.stash:
            chosen = [item.function for item in request.session.items if item.parent is file]
            file.stash[OUTCOMES] = run_all([one.case for one in chosen if hasattr(one, "case")])
        file.stash[OUTCOMES][case].result()

    test.case = case
    return test


def side_by_side(case: Case) -> Callable[..., None]:
    """Decorates a test that runs in a thread. It gets a new directory, and no other fixture."""
    return joint_test(case, _run_in_threads)


def _run_in_threads(cases: list[Case]) -> Outcomes:
    def run(case: Case) -> None:
        vars(connections).clear()
        name = case.__name__.removeprefix("test_").replace("_", "-")[:40].strip("-")
        assert case(Directory(name)) is None, "the test must be a plain function without a result"

    with ThreadPoolExecutor(len(cases)) as pool:
        return {case: pool.submit(run, case) for case in cases}
