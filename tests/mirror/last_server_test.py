"""Today's mirror takes turns with that of the last release, on a server of the last release."""
import pytest

from customer import EACH_LANGUAGE, JAVA
from handover import *  # noqa: F401, F403
from last_release import with_the_last_guides
from needs import LAST_PROGRAMS

pytestmark = [
    pytest.mark.parametrize("language, database", EACH_LANGUAGE + JAVA, scope="module"),
    *with_the_last_guides(ROLLCALL_BIN=LAST_PROGRAMS),
]
