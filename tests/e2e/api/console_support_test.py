"""The help desk's work in the console. tests/console/support.js has the stories."""
import subprocess
from pathlib import Path

import pytest

from webhooks import ROOT

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("browser"),
    pytest.mark.cluster(ROLLCALL_DOCTOR_INTERVAL_MS=3600000),
]

STORIES = {
    "finds_a_person_at_every_customer": "findsAPerson",
    "closes_a_former_customer": "closesACustomer",
}


@pytest.mark.parametrize("story", STORIES)
def test_staff(own_cluster: Path, story: str) -> None:
    subprocess.run(["node", Path(ROOT, "tests/console/support.js"), STORIES[story]], check=True)
