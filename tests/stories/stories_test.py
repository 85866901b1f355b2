"""Tells a few stories of each program in this folder. `make stories` tells more."""
import os
from collections.abc import Callable

import pytest

Script = Callable[..., str]
SEED = os.environ.get("SEED") or "1"


@pytest.mark.group("example/admits_the_right_people_in_life_stories")
@pytest.mark.needs("npm")
def test_admits_the_right_people_in_life_stories(script: Script) -> None:
    script("tests/stories/main.py", "--seed", SEED, "--runs", "2",
           "--provider", "okta", "entra", "authentik", "pocket-id")


@pytest.mark.group("example/admits_the_right_people_from_google_and_ldap")
@pytest.mark.needs("npm")
def test_admits_the_right_people_from_google_and_ldap(script: Script) -> None:
    script("tests/stories/main.py", "--seed", SEED, "--runs", "2",
           "--provider", "google", "ldap", "--direct")


@pytest.mark.group("example/the_stories_find_the_takeover_with_an_unsafe_recipe")
@pytest.mark.needs("npm")
def test_the_stories_find_the_takeover_with_an_unsafe_recipe(script: Script) -> None:
    script("tests/stories/main.py", "--unsafe", "--runs", "10")


@pytest.mark.group("clients/python_admits_the_right_people_in_life_stories")
def test_python_admits_the_right_people_in_life_stories(script: Script) -> None:
    script("tests/stories/main.py", "--seed", SEED, "--library", "python", "--runs", "1",
           "--provider", "entra", "pocket-id", "--next", "okta")


@pytest.mark.group("clients/typescript_keeps_accounts_through_incidents")
@pytest.mark.needs("npm")
def test_typescript_keeps_accounts_through_incidents(script: Script) -> None:
    script("tests/stories/incidents.py", "--seed", SEED)


@pytest.mark.group("clients/python_keeps_accounts_through_incidents")
def test_python_keeps_accounts_through_incidents(script: Script) -> None:
    script("tests/stories/incidents.py", "--seed", SEED, "--library", "python")


@pytest.mark.group("clients/typescript_survives_a_careless_application")
@pytest.mark.needs("npm")
def test_typescript_survives_a_careless_application(script: Script) -> None:
    script("tests/stories/provisioning.py", "--seed", SEED)


@pytest.mark.group("clients/python_survives_a_careless_application")
def test_python_survives_a_careless_application(script: Script) -> None:
    script("tests/stories/provisioning.py", "--seed", SEED, "--library", "python")


@pytest.mark.group("clients/the_express_guide_keeps_the_right_members")
@pytest.mark.needs("clients")
def test_the_express_guide_keeps_the_right_members(script: Script) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--kinds", "plain", "upsets",
           "invitations")


@pytest.mark.group("clients/the_django_guide_keeps_the_right_members")
@pytest.mark.needs("clients")
def test_the_django_guide_keeps_the_right_members(script: Script) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--kinds", "plain", "upsets",
           "invitations", "--library", "python")


@pytest.mark.group("clients/{library}_keeps_the_right_members_by_the_way_{way}")
@pytest.mark.needs("clients")
@pytest.mark.parametrize("way", ["job", "late"])
@pytest.mark.parametrize("library", ["python", "typescript"])
def test_the_job_keeps_the_right_members(script: Script, library: str, way: str) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--runs", "2", "--library", library,
           "--way", way)


@pytest.mark.group("clients/a_rehearsal_in_{library}_keeps_the_right_members")
@pytest.mark.needs("clients")
@pytest.mark.parametrize("library", ["python", "typescript"])
def test_a_rehearsal_keeps_the_right_members(script: Script, library: str) -> None:
    script("tests/stories/memberships.py", "--seed", SEED, "--kinds", "rehearsal", "--runs", "3",
           "--library", library)
