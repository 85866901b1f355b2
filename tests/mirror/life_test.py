"""The whole scripted life in each language, with the guide's tables and store.

Five more pairs of client and database run only life.py: two in mysql_life_test.py, and one each in
gorm_life_test.py, rails_life_test.py and laravel_test.py.
"""
import pytest

from everyday import *  # noqa: F401, F403
from faults import *  # noqa: F401, F403
from takeovers import *  # noqa: F401, F403
from life import *  # noqa: F401, F403
from decisions import *  # noqa: F401, F403  # These come last, because they restore the cluster.

PAIRS = [("go", "postgresql"), ("java", "postgresql"), ("ruby", "sqlite"), ("php", "mariadb")]

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.cluster(second=True),
    pytest.mark.parametrize("language, database", PAIRS, scope="module"),
]
