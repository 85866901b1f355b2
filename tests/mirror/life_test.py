"""The scripted life, with the guide's tables and store.

gorm_life_test.py, rails_life_test.py and laravel_test.py each add one pair of client and database.
"""
import pytest

from life import *  # noqa: F401, F403
from shop import pairs

PAIRS = [*pairs(["go", "java"], ["postgresql", "mysql"]), ("ruby", "sqlite"), ("php", "mariadb")]

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.cluster(second=True),
    pytest.mark.parametrize("language, database", PAIRS, scope="module"),
]
