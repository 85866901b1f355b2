"""The stories of `Members`, with the callbacks that applications of 0.12.0 have copied."""
import os

import pytest

SEED = os.environ.get("SEED") or "1"


@pytest.mark.group("clients/a_released_guide_in_{library}_keeps_the_right_members")
@pytest.mark.needs("clients", "0.12.0")
@pytest.mark.parametrize("library", ["python", "typescript"])
def test_the_released_callbacks_keep_the_right_members(script, library):
    script("tests/stories/memberships.py", "--seed", SEED, "--runs", "2",
           "--kinds", "plain", "upsets", "--library", library, "--callbacks")
