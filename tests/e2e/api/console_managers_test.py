"""A manager is right or visibly missing, on the set-up page and in the console."""
import os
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

# Each story has the width of its screen.
STORIES = {
    "of_entra_id_need_only_the_main_buttons": ("entraByMainButtons", 1280),
    "of_entra_id_need_only_the_main_buttons_on_a_phone": ("entraByMainButtons", 400),
    "are_not_guessed_after_a_move_to_okta": ("moveToOkta", 1280),
    "are_not_guessed_after_a_move_to_okta_on_a_phone": ("moveToOkta", 400),
    "are_chosen_again_after_a_release": ("chooseTheDefaultAgain", 1280),
    "are_missed_by_the_last_step_its_dialog_and_the_overview": ("entraSkipsTheStep", 1280),
    "are_never_placeholders": ("placeholderManages", 1280),
    "are_found_as_the_console_sets": ("consoleChangesManagerBy", 1280),
    "have_instructions_for_each_provider": ("instructionsAreTrue", 1280),
}


@pytest.mark.parametrize("story", STORIES)
def test_managers(own_cluster: Path, story: str) -> None:
    name, width = STORIES[story]
    subprocess.run(["node", Path(ROOT, "tests/console/stories.js"), name], check=True,
                   env={**os.environ, "CONSOLE_WIDTH": str(width)})
