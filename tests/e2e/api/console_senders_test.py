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
    "removal_counts_only_from_the_provider": "otherRemovals",
    "removal_counts_from_an_unbound_provider": "unboundRemoval",
    "removal_is_not_claimed_unseen_or_asked_of_a_source": "removalsUnseen",
    "senders_have_their_tried_settings": "triedSettings",
    "senders_get_a_token_that_names_pocket_id": "pocketIdToken",
    "senders_leave_clues_in_refused_creations": "clues",
}


@pytest.mark.parametrize("story", STORIES)
def test_console(own_cluster: Path, story: str) -> None:
    subprocess.run(["node", Path(ROOT, "tests/console/stories.js"), STORIES[story]], check=True)
