"""Tells a story of each kind of memberships.py. tests/members and `make stories` tell more."""
import os
from collections.abc import Callable

import pytest

pytestmark = pytest.mark.slow

Script = Callable[..., str]
SEED = os.environ.get("SEED") or "1"


@pytest.mark.needs("clients")
def test_the_express_guide_keeps_the_right_members(script: Script) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--runs", "1",
           "--kinds", "plain", "upsets", "invitations")


@pytest.mark.needs("clients")
def test_the_job_keeps_the_right_members(script: Script) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--runs", "1", "--library", "python",
           "--way", "job")


@pytest.mark.needs("clients")
def test_a_rehearsal_keeps_the_right_members(script: Script) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--kinds", "rehearsal", "--runs", "1",
           "--library", "typescript")
