"""Declared attributes on the set-up page and in the console."""
import subprocess
from pathlib import Path

import pytest

from webhooks import ROOT

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("browser"),
    pytest.mark.cluster(ROLLCALL_DOCTOR_INTERVAL_MS=3600000,
                        ROLLCALL_ATTRIBUTES="badge=Badge <b>number</b>,manager=Manager"),
]

STORIES = {
    "arrive_and_a_customer_chooses_how_managers_are_found": "attributesArrive",
    "are_on_a_persons_page": "personHasProfile",
}


@pytest.mark.parametrize("story", STORIES)
def test_attributes(own_cluster: Path, story: str) -> None:
    subprocess.run(["node", Path(ROOT, "tests/console/stories.js"), STORIES[story]], check=True)
