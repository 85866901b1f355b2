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
    "are_chosen_again_after_a_release": "chooseTheDefaultAgain",
    "are_missed_by_the_last_step_its_dialog_and_the_overview": "entraSkipsTheStep",
    "are_never_placeholders": "placeholderManages",
    "are_found_as_the_console_sets": "consoleChangesManagerBy",
    "have_instructions_for_each_provider": "instructionsAreTrue",
}


@pytest.mark.parametrize("story", STORIES)
def test_managers(own_cluster: Path, story: str) -> None:
    subprocess.run(["node", Path(ROOT, "tests/console/stories.js"), STORIES[story]], check=True)
