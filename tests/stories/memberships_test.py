"""Tells a story of each kind of memberships.py. tests/members and `make stories` tell more."""
import os
from collections.abc import Callable

import pytest

pytestmark = pytest.mark.slow

Script = Callable[..., str]
SEED = os.environ.get("SEED") or "1"
RUNS = os.environ.get("STORY_RUNS") or "1"  # of each kind


@pytest.mark.needs("clients")
def test_the_express_guide_keeps_the_right_members(script: Script) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--runs", RUNS)


@pytest.mark.needs("clients")
def test_the_job_keeps_the_right_members(script: Script) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--runs", RUNS, "--library", "python",
           "--way", "job", "--kinds", "upsets")
