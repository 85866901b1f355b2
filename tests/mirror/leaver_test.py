"""The beginning of the scripted life, so that the gate runs each mirror against a cluster."""
import pytest

from customer import JAVA
from everyday import (  # noqa: F401
    test_a_login_follows_its_person, test_going_live_removes_only_those_whom_the_rehearsal_lists)

PAIRS = [("ruby", "sqlite"), ("php", "mariadb"), *JAVA, ("go", "postgresql")]

pytestmark = [
    pytest.mark.needs("mirror"),
    pytest.mark.parametrize("language, database", PAIRS, scope="module"),
]
