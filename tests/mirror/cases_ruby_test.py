"""The shared cases for logins and stores, with the mirror for Ruby."""
import pytest

from logins_cases import *  # noqa: F401, F403

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language", ["ruby"], scope="module"),
]
