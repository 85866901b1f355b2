"""The whole scripted life in each language, with the guide's tables and store.

mysql_life_test.py adds two pairs of client and database. gorm_life_test.py, rails_life_test.py and
laravel_test.py each add one.
"""
import pytest

from life import *  # noqa: F401, F403
from decisions import *  # noqa: F401, F403  # These come last, because they restore the cluster.

PAIRS = [("go", "postgresql"), ("java", "postgresql"), ("ruby", "sqlite"), ("php", "mariadb")]

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.cluster(second=True),
    pytest.mark.parametrize("language, database", PAIRS, scope="module"),
]
