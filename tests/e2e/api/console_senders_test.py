"""What the set-up page and the console say about providers that lose removals."""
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
    "removal_is_asked_for_and_noticed": "testRemoval",
}


@pytest.mark.parametrize("story", STORIES)
def test_console(own_cluster: Path, story: str) -> None:
    subprocess.run(["node", Path(ROOT, "tests/console/stories.js"), STORIES[story]], check=True)
