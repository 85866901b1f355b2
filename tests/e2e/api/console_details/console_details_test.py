"""Rarer states and exact wordings of the console and the set-up page.

The tests in the folder above visit every screen. Run these too when you change app/console.
"""
import os
import subprocess
from datetime import timedelta
from pathlib import Path

import pytest

from harness import down, up
from shifted import shift_programs
from webhooks import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.needs("browser")]

# Otherwise a problem, such as that of no backups, would appear in the middle of a story.
QUIET = {"ROLLCALL_DOCTOR_INTERVAL_MS": 3600000}

STORIES = {
    "keeps_the_customer_in_sight_and_opens_links": ("stories.js", "tabs"),
    "leads_from_matching_by_user_name_to_keys": ("stories.js", "byUserName"),
    "pages_filters_and_limits_the_history": ("stories.js", "past"),
    "names_the_stuck_event_before_it_offers_to_skip_it": ("stories.js", "stuck"),
    "proposes_shows_and_starts_a_sync": ("stories.js", "sync"),
    "sets_headers_of_an_endpoint_and_never_shows_their_values": ("stories.js", "headers"),
    "pages_and_searches_2000_users_and_members": ("stories.js", "many"),
    "hears_after_a_sleep_of_all_that_it_missed": ("stories.js", "sleep"),
    "leads_a_customer_through_a_rehearsal_to_going_live": ("stories.js", "path"),
    "stops_a_customer_with_wrong_keys_who_starts_again_and_goes_live": ("stories.js", "wrongKeys"),
    "preselects_the_provider_and_fits_its_steps_on_a_screen": ("stories.js", "preselected"),
    "shows_a_live_directory_its_warnings_until_they_are_repaired": ("stories.js", "cutOff"),
    "highlights_the_harmless_remedy_and_names_who_missed": ("stories.js", "mendedSignIn"),
    "is_not_done_while_a_person_is_locked_out": ("stories.js", "lockedOut"),
    "promises_no_access_and_warns_that_roles_are_replaced": ("stories.js", "replacedRoles"),
    "hides_a_paused_endpoint_from_customers_only_if_another_runs": ("stories.js", "pausedEndpoint"),
    "keeps_the_miss_of_bob_when_ann_signs_in": ("stories.js", "missOfAnother"),
    "tells_of_a_missing_saml_attribute_before_going_live": ("stories.js", "missingAttribute"),
    "warns_of_another_issuer_until_the_vendor_lists_it": ("stories.js", "otherIssuer"),
    "asks_for_no_sign_in_if_none_is_checked_but_warns_of_wrong_keys":
        ("stories.js", "uncheckedSignIns"),
    "takes_no_import_for_an_arrival_and_lets_support_release_its_keys":
        ("stories.js", "importedKeys"),
    "offers_each_link_and_directory_only_its_own_steps": ("stories.js", "otherLinks"),
    "lists_and_deactivates_1100_unclaimed_users": ("stories.js", "manyUnclaimed"),
    "goes_live_and_back_and_activates_a_forgotten_person": ("stories.js", "forgotten"),
    "maps_one_of_many_groups_on_a_phone": ("stories.js", "manyGroups"),
    "tells_of_a_mass_removal_and_who_was_removed": ("stories.js", "massRemoval"),
    "lets_support_find_lost_roles_and_send_a_new_link": ("stories.js", "rolesLost"),
    "tells_a_customer_of_a_restore_and_whom_to_review": ("stories.js", "restored"),
    "says_what_nginx_refuses": ("stories.js", "limits"),
    "leads_a_customer_of_other_to_the_steps_of_pocket_id": ("stories.js", "unnamedProvider"),
    "shows_whom_the_provider_cannot_remove": ("stories.js", "unremovableMembers"),
    "claims_no_more_in_a_rehearsal_than_was_reported": ("stories.js", "rehearsedRemoval"),
    "says_what_the_access_review_omits": ("stories.js", "reviewOfTheDirectory"),
    "names_the_provider_that_the_application_knows": ("stories.js", "otherProviderChosen"),
    "names_a_replaced_group_and_its_roles": ("stories.js", "groupReplaced"),
    "offers_the_setting_for_leavers_only_where_it_counts": ("stories.js", "leaversSetting"),
    "domains_decide_who_gets_a_login": ("stories.js", "missingLogins"),
    "domains_cover_either_spelling": ("stories.js", "internationalDomain"),
    "says_who_loses_a_role_with_a_mapping_or_rule": ("losses.js", "rolesAndRules"),
    "waits_until_it_has_counted_a_loss": ("losses.js", "confirmedWhileCounting"),
    "asks_no_wrong_url_with_a_bound_token": ("losses.js", "signsInAsProvider"),
    "saves_no_roles_over_those_of_another": ("losses.js", "rolesChangedMeanwhile"),
    "offers_new_members_with_their_state": ("losses.js", "newMember"),
    "says_who_deleted_a_person": ("persons.js", "deletedPerson"),
    "says_what_going_live_does_to_a_person": ("persons.js", "beforeAndAfterGoingLive"),
    "exports_the_listed_users": ("persons.js", "spreadsheetOfUsers"),
    "renames_a_user_by_the_family_name": ("persons.js", "newName"),
    "removal_counts_only_from_the_provider": ("stories.js", "otherRemovals"),
    "removal_counts_from_an_unbound_provider": ("stories.js", "unboundRemoval"),
    "removal_is_not_claimed_unseen_or_asked_of_a_source": ("stories.js", "removalsUnseen"),
    "senders_have_their_tried_settings": ("stories.js", "triedSettings"),
    "senders_get_a_token_that_names_pocket_id": ("stories.js", "pocketIdToken"),
    "senders_leave_clues_in_refused_creations": ("stories.js", "clues"),
    "going_live_counts_no_deactivated_administrator": ("decisions.js", "deactivatedAdministrator"),
    "going_live_shows_one_notice_and_folds_the_others": ("decisions.js", "manyDoubts"),
    "steps_follow_a_corrected_provider": ("tokens.js", "correctedProvider"),
    "steps_revoke_only_unused_tokens": ("tokens.js", "usedTokenStays"),
    "steps_tell_an_expired_token_from_a_valid_one": ("tokens.js", "expiredToken"),
    "steps_do_not_deny_that_a_leaver_had_arrived": ("tokens.js", "onlyPersonLeaves"),
    "steps_are_not_done_by_staff": ("tokens.js", "staffAreNoProvider"),
    "steps_follow_the_browsers_back": ("tokens.js", "browsersBack"),
    "steps_forget_the_customer_when_the_link_expires": ("tokens.js", "expiringLink"),
    "state_does_not_say_who_deleted_a_group": ("state.js", "staffDeletesGroup"),
    "state_tells_open_failures_from_solved_ones": ("state.js", "solvedFailures"),
    "state_says_who_waits_and_whether_data_arrives": ("state.js", "waitingPeople"),
    "staff_is_not_taken_for_the_provider": ("support.js", "staffIsNoProvider"),
    "staff_tells_states_by_their_colours": ("support.js", "coloursOfStates"),
    "staff_learns_what_a_revocation_loses": ("support.js", "saysWhatRevokingLoses"),
    "staff_sees_expiries_by_the_servers_clock": ("support.js", "goesByTheServersClock"),
    "staff_is_told_of_wrong_fields_and_names": ("support.js", "speaksOfFields"),
}
FILES = {
    "are_refused_with_a_remedy": "unusableFiles",
    "outlast_busy_servers_and_other_plans": "fileConflicts",
    "show_a_long_run_and_its_result": "longRun",
    "come_from_a_nightly_job": "nightlyJob",
    "are_offered_only_where_they_work": "fileOffer",
    "go_on_after_a_reload": "reloadDuringRun",
    "mean_what_the_administrator_says": "fileMeanings",
    "follow_the_sample": "fileAfterSample",
    "follow_the_sample_in_a_live_directory": "sampleInLiveDirectory",
    "count_who_loses_a_role": "fileRoles",
    "keep_ids_apart": "fileIds",
}
MANAGERS = {
    "are_chosen_again_after_a_release": "chooseTheDefaultAgain",
    "are_missed_by_the_last_step_its_dialog_and_the_overview": "entraSkipsTheStep",
    "are_never_placeholders": "placeholderManages",
    "have_instructions_for_each_provider": "instructionsAreTrue",
}
OWN_START = {
    "explains_wrong_credentials_but_not_the_end_of_an_access_token": "credentials",
    "shows_the_logo_of_the_vendor_if_it_loads": "logo",
}


def command(file: str, story: str) -> list[str | Path]:
    return ["node", Path(ROOT, "tests/console", file), story]


@pytest.mark.cluster(**QUIET)
@pytest.mark.parametrize("story", STORIES)
def test_console(own_cluster: Path, story: str) -> None:
    subprocess.run(command(*STORIES[story]), check=True)


@pytest.mark.cluster(ROLLCALL_ATTRIBUTES="manager=Manager", **QUIET)
@pytest.mark.parametrize("story", FILES)
def test_files(own_cluster: Path, story: str) -> None:
    subprocess.run(command("stories.js", FILES[story]), check=True)


@pytest.mark.cluster(ROLLCALL_ATTRIBUTES="costCenter=Cost center,manager=Manager", **QUIET)
@pytest.mark.parametrize("story", MANAGERS)
def test_managers(own_cluster: Path, story: str) -> None:
    subprocess.run(command("stories.js", MANAGERS[story]), check=True)


@pytest.mark.cluster(ROLLCALL_ATTRIBUTES="badge=Badge <b>number</b>,manager=Manager", **QUIET)
def test_managers_are_previewed_for_the_same_people_in_each_choice(own_cluster: Path) -> None:
    subprocess.run(command("stories.js", "manyManagers"), check=True)


@pytest.mark.cluster(nodes=0, **QUIET)
@pytest.mark.parametrize("story", OWN_START)
def test_a_cluster_that_the_story_starts(own_cluster: Path, story: str) -> None:
    subprocess.run(command("stories.js", OWN_START[story]), check=True)


@pytest.mark.cluster(**QUIET)
def test_removals_that_stay_unconfirmed_raise_a_warning(own_cluster: Path) -> None:
    """The story prints a number of minutes. It gets a line once the clock is that far ahead."""
    programs = Path(os.environ["ROLLCALL_BIN"])
    with subprocess.Popen(command("stories.js", "unconfirmedRemovals"), stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, text=True) as browser:
        for line in browser.stdout:
            ahead = timedelta(minutes=int(line))
            down()
            up(f"ROLLCALL_BIN={shift_programs(programs, own_cluster, ahead)}")
            print(file=browser.stdin, flush=True)
    assert browser.returncode == 0
