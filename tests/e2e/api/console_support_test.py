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
    "is_not_taken_for_the_provider": "staffIsNoProvider",
    "tells_states_by_their_colours": "coloursOfStates",
    "finds_a_person_at_every_customer": "findsAPerson",
    "closes_a_former_customer": "closesACustomer",
    "learns_what_a_revocation_loses": "saysWhatRevokingLoses",
    "sees_expiries_by_the_servers_clock": "goesByTheServersClock",
    "is_told_of_wrong_fields_and_names": "speaksOfFields",
}


@pytest.mark.parametrize("story", STORIES)
def test_staff(own_cluster: Path, story: str) -> None:
    subprocess.run(["node", Path(ROOT, "tests/console/support.js"), STORIES[story]], check=True)
