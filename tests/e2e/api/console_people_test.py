"""The console's pages of users, groups and roles. The stories are in tests/console."""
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
    "says_who_loses_a_role_with_a_group": ("losses.js", "groupWithRole"),
    "says_which_groups_a_leaver_loses": ("losses.js", "leaverAndReturn"),
    "says_why_a_person_is_kept_out": ("persons.js", "keptOut"),
}


@pytest.mark.parametrize("story", STORIES)
def test_the_console(own_cluster: Path, story: str) -> None:
    file, name = STORIES[story]
    subprocess.run(["node", Path(ROOT, "tests/console", file), name], check=True)
