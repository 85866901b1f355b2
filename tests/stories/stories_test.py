"""Tells a few stories of main.py. `make stories` tells more."""
import os
from collections.abc import Callable

import pytest

pytestmark = pytest.mark.slow

Script = Callable[..., str]
SEED = os.environ.get("SEED") or "1"


@pytest.mark.needs("npm")
def test_admits_the_right_people_in_life_stories(script: Script) -> None:
    script("tests/stories/main.py", "--seed", SEED, "--runs", "2",
           "--provider", "okta", "entra", "authentik", "pocket-id")


@pytest.mark.needs("npm")
def test_admits_the_right_people_from_google_and_ldap(script: Script) -> None:
    script("tests/stories/main.py", "--seed", SEED, "--runs", "2",
           "--provider", "google", "ldap", "--direct")


@pytest.mark.needs("npm")
def test_the_stories_find_the_takeover_with_an_unsafe_recipe(script: Script) -> None:
    script("tests/stories/main.py", "--unsafe", "--runs", "10")


def test_python_admits_the_right_people_in_life_stories(script: Script) -> None:
    script("tests/stories/main.py", "--seed", SEED, "--library", "python", "--runs", "1",
           "--provider", "entra", "pocket-id", "--next", "okta")
