"""The scripted life on MySQL, with the guide's tables and store."""
import pytest

from life import *  # noqa: F401, F403
from shop import pairs

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language, database", pairs(["go", "java"], ["mysql"]), scope="module"),
]
