"""The scripted life, with the guide's tables and store."""
import pytest

from life import *  # noqa: F401, F403
from shop import DATABASES, SERVERS, pairs

PAIRS = pairs(["go", "ruby", "php"], DATABASES) + pairs(["pgx"], ["postgresql"])
PAIRS += pairs(["java"], SERVERS)

pytestmark = [
    pytest.mark.needs("mirror"),
    pytest.mark.cluster(second=True),
    pytest.mark.parametrize("language, database", PAIRS, scope="module"),
]
