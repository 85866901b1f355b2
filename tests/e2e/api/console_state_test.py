"""The state of a connection as both pages show it. tests/console/state.js has the stories."""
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
    "is_red_if_the_new_token_was_only_tested": "revokedToken",
    "names_a_leaver_of_a_token_outage": "missedLeaver",
}


@pytest.mark.parametrize("story", STORIES)
def test_state(own_cluster: Path, story: str) -> None:
    subprocess.run(["node", Path(ROOT, "tests/console/state.js"), STORIES[story]], check=True)
