"""Today's mirror takes turns with that of the last release, on today's server."""
import pytest

from customer import EACH_LANGUAGE, JAVA
from handover import *  # noqa: F401, F403
from last_release import with_the_last_guides

pytestmark = [
    pytest.mark.parametrize("language, database", EACH_LANGUAGE + JAVA, scope="module"),
    *with_the_last_guides(),
]
