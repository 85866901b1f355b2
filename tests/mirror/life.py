"""The part of the scripted life that depends on the store, the driver or the database.

Each pair of client and database imports it, so that all tests share one application. Each test gets
a new customer. life_test.py adds the other parts, once for each language.
"""
from everyday import (  # noqa: F401
    test_a_customer_gives_up_and_begins_again,
    test_a_login_follows_its_person,
    test_a_new_person_with_a_former_members_email_waits,
    test_a_rename_to_a_taken_email_is_named,
    test_a_similar_address_takes_no_login,
    test_going_live_removes_only_those_whom_the_rehearsal_lists,
    test_invited_people_stay_until_the_provider_removes_them,
    test_keys_that_differ_only_in_case_are_two_people,
    test_people_return_after_their_logins_were_deleted,
    test_the_mirror_takes_over_no_foreign_login,
)
from faults import (  # noqa: F401
    test_a_failed_joiner_leaves_no_login,
    test_a_leaver_who_stays_is_failing_and_holds_up_nobody,
    test_three_jobs_at_once_do_each_step_once,
)
from scim import same
from stores import *  # noqa: F401, F403
from takeovers import (  # noqa: F401
    test_a_former_employees_password_does_not_open_a_successors_login,
    test_a_stuck_leaver_stays_failing_after_a_lost_database,
    test_an_accented_domain_is_not_the_verified_one,
    test_an_accented_email_takes_no_other_login,
    test_sitting_members_and_other_domains_keep_their_passwords,
)


def test_a_restored_database_catches_up(c):
    c.begin("ann")
    with c.shop.set_back():
        c.leave("ann")
        c.join("bob")
        login = c.ends_with("owner", "bob")["bob"].login
    same(sorted(c.members()), ["ann", "owner"])
    same(c.shop.sign_up(c.email("outsider")), login)
    c.ends_with("owner", "bob")
