"""Tells a few stories of each program in this folder. `make stories` tells more."""
import os
from collections.abc import Callable

import pytest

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


@pytest.mark.needs("npm")
def test_typescript_keeps_accounts_through_incidents(script: Script) -> None:
    script("tests/stories/incidents.py", "--seed", SEED)


def test_python_keeps_accounts_through_incidents(script: Script) -> None:
    script("tests/stories/incidents.py", "--seed", SEED, "--library", "python")


@pytest.mark.needs("npm")
def test_typescript_survives_a_careless_application(script: Script) -> None:
    script("tests/stories/provisioning.py", "--seed", SEED)


def test_python_survives_a_careless_application(script: Script) -> None:
    script("tests/stories/provisioning.py", "--seed", SEED, "--library", "python")


@pytest.mark.needs("clients")
def test_the_express_guide_keeps_the_right_members(script: Script) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--kinds", "plain", "upsets",
           "invitations")


@pytest.mark.needs("clients")
def test_the_django_guide_keeps_the_right_members(script: Script) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--kinds", "plain", "upsets",
           "invitations", "--library", "python")


@pytest.mark.needs("clients")
@pytest.mark.parametrize("way", ["job", "late"])
@pytest.mark.parametrize("library", ["python", "typescript"])
def test_the_job_keeps_the_right_members(script: Script, library: str, way: str) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--runs", "2", "--library", library,
           "--way", way)


@pytest.mark.needs("clients")
@pytest.mark.parametrize("library", ["python", "typescript"])
def test_a_rehearsal_keeps_the_right_members(script: Script, library: str) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--kinds", "rehearsal", "--runs", "3",
           "--library", library)
