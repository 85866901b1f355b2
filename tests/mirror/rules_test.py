"""Rules 15, 16 and 18 of app/clients/mirror/README.md share one application in each language."""
import pytest

from customer import EACH_LANGUAGE, JAVA
from withdrawal_cases import *  # noqa: F401, F403
from profile_cases import *  # noqa: F401, F403
from report_cases import *  # noqa: F401, F403  # These come last, because one moves the clock.

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language, database", EACH_LANGUAGE + JAVA, scope="module"),
    pytest.mark.cluster(ROLLCALL_ATTRIBUTES="costCenter=Cost center,manager=Manager"),
]
