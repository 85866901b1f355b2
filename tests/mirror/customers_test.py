"""The tests of five modules share one application in each language, which is slow to start.

The last test of tied.py restores the cluster.
"""
import pytest

from customer import EACH_LANGUAGE, JAVA
from imported import *  # noqa: F401, F403
from invitations import *  # noqa: F401, F403
from skews import *  # noqa: F401, F403
from uploads import *  # noqa: F401, F403
from tied import *  # noqa: F401, F403

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language, database", EACH_LANGUAGE + JAVA, scope="module"),
]
