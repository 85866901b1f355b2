"""Tells a few stories of incidents.py and provisioning.py. `make stories` tells more."""
import os
from collections.abc import Callable

import pytest

pytestmark = pytest.mark.slow

Script = Callable[..., str]
SEED = os.environ.get("SEED") or "1"


@pytest.mark.needs("npm")
def test_typescript_keeps_accounts_through_incidents(script: Script) -> None:
    script("tests/stories/incidents.py", "--seed", SEED)


def test_python_keeps_accounts_through_incidents(script: Script) -> None:
    script("tests/stories/incidents.py", "--seed", SEED, "--library", "python")


@pytest.mark.needs("npm")
def test_typescript_survives_a_careless_application(script: Script) -> None:
    script("tests/stories/provisioning.py", "--seed", SEED, "--runs", "1")


def test_python_survives_a_careless_application(script: Script) -> None:
    script("tests/stories/provisioning.py", "--seed", SEED, "--runs", "1", "--library", "python")
