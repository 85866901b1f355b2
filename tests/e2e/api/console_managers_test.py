"""A manager is right or visibly missing, on the set-up page and in the console."""
import subprocess
from pathlib import Path

import pytest

from webhooks import ROOT

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("browser"),
    pytest.mark.cluster(ROLLCALL_DOCTOR_INTERVAL_MS=3600000,
                        ROLLCALL_ATTRIBUTES="costCenter=Cost center,manager=Manager"),
]

STORIES = {
    "are_not_guessed_after_a_move_to_okta": "moveToOkta",
    "are_found_as_the_console_sets": "consoleChangesManagerBy",
}


@pytest.mark.parametrize("story", STORIES)
def test_managers(own_cluster: Path, story: str) -> None:
    subprocess.run(["node", Path(ROOT, "tests/console/stories.js"), STORIES[story]], check=True)
