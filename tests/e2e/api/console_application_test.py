"""The application's report, its announcements and a replaced group, as a browser shows them."""
import os
import subprocess
from datetime import timedelta
from pathlib import Path

import pytest

from harness import down, up
from shifted import shift_programs
from webhooks import ROOT

pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("browser"),
    pytest.mark.cluster(ROLLCALL_DOCTOR_INTERVAL_MS=3600000),
]

STORIES = {
    "tells_a_customer_what_the_application_reports": "reportSentences",
    "lets_staff_read_and_dismiss_a_report": "staffReport",
    "warns_of_removals_that_stay_unconfirmed": "unconfirmedRemovals",
    "lists_fewer_members_when_its_advice_is_followed": "corrections",
    "shows_whom_the_provider_cannot_remove": "unremovableMembers",
    "claims_no_more_in_a_rehearsal_than_was_reported": "rehearsedRemoval",
    "says_what_the_access_review_omits": "reviewOfTheDirectory",
    "names_the_provider_that_the_application_knows": "otherProviderChosen",
    "names_a_replaced_group_and_its_roles": "groupReplaced",
    "offers_the_setting_for_leavers_only_where_it_counts": "leaversSetting",
}


@pytest.mark.parametrize("story", STORIES)
def test_console(own_cluster: Path, story: str) -> None:
    """A story may print a number of minutes. It gets a line once the clock is that far ahead."""
    command = ["node", Path(ROOT, "tests/console/stories.js"), STORIES[story]]
    programs = Path(os.environ["ROLLCALL_BIN"])
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True) as browser:
        for line in browser.stdout:
            ahead = timedelta(minutes=int(line))
            down()
            up(f"ROLLCALL_BIN={shift_programs(programs, own_cluster, ahead)}")
            print(file=browser.stdin, flush=True)
    assert browser.returncode == 0
