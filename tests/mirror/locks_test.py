"""Locked rows in PostgreSQL. patience_test.py runs the same tests on MariaDB and MySQL."""
import pytest

from lock_cases import *  # noqa: F401, F403
from shop import pairs

PAIRS = pairs(["php", "go", "ruby", "java"], ["postgresql"])

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language, database", PAIRS, scope="module"),
]
