"""Tells the stories of stories/memberships.py in the libraries and ways that a release omits."""
import os
from collections.abc import Callable

import pytest

pytestmark = pytest.mark.slow

Script = Callable[..., str]
SEED = os.environ.get("SEED") or "1"


@pytest.mark.needs("clients")
def test_the_django_guide_keeps_the_right_members(script: Script) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--runs", "1",
           "--kinds", "plain", "upsets", "invitations", "--library", "python")


@pytest.mark.needs("clients")
@pytest.mark.parametrize("library, way", [("python", "late"), ("typescript", "job"),
                                          ("typescript", "late")])
def test_the_job_keeps_the_right_members(script: Script, library: str, way: str) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--runs", "1", "--library", library,
           "--way", way)


@pytest.mark.needs("clients")
def test_a_rehearsal_keeps_the_right_members(script: Script) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--kinds", "rehearsal", "--runs", "1",
           "--library", "python")
