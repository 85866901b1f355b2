"""The shared cases for logins and stores, with the mirror for Java."""
import pytest

from logins_cases import *  # noqa: F401, F403

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror", "java"),
    pytest.mark.parametrize("language", ["java"], scope="module"),
]
