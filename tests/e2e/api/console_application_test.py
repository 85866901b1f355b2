"""The application's report and its announcements, as a browser shows them."""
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
    "tells_a_customer_what_the_application_reports": "reportSentences",
    "lets_staff_read_and_dismiss_a_report": "staffReport",
    "lists_fewer_members_when_its_advice_is_followed": "corrections",
}


@pytest.mark.parametrize("story", STORIES)
def test_console(own_cluster: Path, story: str) -> None:
    subprocess.run(["node", Path(ROOT, "tests/console/stories.js"), STORIES[story]], check=True)
