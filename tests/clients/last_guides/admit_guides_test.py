"""Runs the last release's guide for `admit` on today's libraries, and beside its own."""
import pytest

from guides_test import follow_a_customer
from needs import LAST_RELEASE

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("clients", "last_release"),
    pytest.mark.usefixtures("own_cluster"),
    pytest.mark.parametrize("framework", ["django", "express"]),
]


def test_the_guide_of_the_last_release_runs_unchanged(framework: str) -> None:
    follow_a_customer(framework, "upgraded", LAST_RELEASE)


def test_processes_share_the_tables_with_the_last_release(framework: str) -> None:
    follow_a_customer(framework, "mixed", LAST_RELEASE)
