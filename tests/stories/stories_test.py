"""Tells a few stories of main.py. `make stories` tells more."""
import os
from collections.abc import Callable

import pytest

pytestmark = pytest.mark.slow

Script = Callable[..., str]
SEED = os.environ.get("SEED") or "1"
RUNS = os.environ.get("STORY_RUNS") or "1"  # of each kind


@pytest.mark.needs("npm")
def test_admits_the_right_people_in_life_stories(script: Script) -> None:
    script("tests/stories/main.py", "--seed", SEED, "--runs", RUNS,
           "--provider", "okta", "authentik")


@pytest.mark.needs("npm")
def test_admits_the_right_people_from_google_and_ldap(script: Script) -> None:
    script("tests/stories/main.py", "--seed", SEED, "--runs", RUNS,
           "--provider", "google", "ldap", "--direct")


@pytest.mark.needs("npm")
def test_the_stories_find_the_takeover_with_an_unsafe_recipe(script: Script) -> None:
    script("tests/stories/main.py", "--unsafe", "--runs", "10")


def test_python_admits_the_right_people_in_life_stories(script: Script) -> None:
    script("tests/stories/main.py", "--seed", SEED, "--library", "python", "--runs", RUNS,
           "--provider", "entra", "pocket-id", "--next", "okta")
