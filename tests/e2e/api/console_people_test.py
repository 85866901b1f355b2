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
    "says_who_loses_a_role_with_a_mapping_or_rule": ("losses.js", "rolesAndRules"),
    "says_which_groups_a_leaver_loses": ("losses.js", "leaverAndReturn"),
    "waits_until_it_has_counted_a_loss": ("losses.js", "confirmedWhileCounting"),
    "asks_no_wrong_url_with_a_bound_token": ("losses.js", "signsInAsProvider"),
    "saves_no_roles_over_those_of_another": ("losses.js", "rolesChangedMeanwhile"),
    "offers_new_members_with_their_state": ("losses.js", "newMember"),
    "says_who_deleted_a_person": ("persons.js", "deletedPerson"),
    "says_what_going_live_does_to_a_person": ("persons.js", "beforeAndAfterGoingLive"),
    "says_why_a_person_is_kept_out": ("persons.js", "keptOut"),
    "exports_the_listed_users": ("persons.js", "spreadsheetOfUsers"),
    "renames_a_user_by_the_family_name": ("persons.js", "newName"),
}


@pytest.mark.parametrize("story", STORIES)
def test_the_console(own_cluster: Path, story: str) -> None:
    file, name = STORIES[story]
    subprocess.run(["node", Path(ROOT, "tests/console", file), name], check=True)
