"""The set-up page's tokens and its last step. The stories are in tests/console."""
import subprocess
from pathlib import Path

import pytest

from webhooks import ROOT

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("browser"),
    pytest.mark.cluster(ROLLCALL_DOCTOR_INTERVAL_MS=3600000),
]

GOING_LIVE = {
    "names_whose_creation_was_refused": "refusedCreation",
    "deactivates_nobody_who_was_not_shown": "growingList",
}
STEPS = {
    "lead_through_a_rotation": "rotationSteps",
}


def tell(file: str, story: str) -> None:
    subprocess.run(["node", Path(ROOT, "tests/console", file), story], check=True)


@pytest.mark.parametrize("story", GOING_LIVE)
def test_going_live(own_cluster: Path, story: str) -> None:
    tell("decisions.js", GOING_LIVE[story])


@pytest.mark.parametrize("story", STEPS)
def test_steps(own_cluster: Path, story: str) -> None:
    tell("tokens.js", STEPS[story])
