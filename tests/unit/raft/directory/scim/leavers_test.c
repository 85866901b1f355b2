/* The groups that a leaver quits in a directory that matches by externalId. */
#include "tests/unit/raft/directory/scim/groups_support.h"

TestSuite(leavers, .fini = end);

enum { KEYLESS = 1, KEYED, LAST_KEYLESS };

/* The users 1 to 3 are in all three groups. Only user 1 has a key. */
static void begin_with_groups(uint32_t format, bool rehearses)
{
    begin_matching(format, rehearses);
    post_user(&s, "{'userName':'a','externalId':'A'}");
    add_user(&s, "Bob", "");
    add_user(&s, "Cy", "");
    for (unsigned id = KEYLESS; id <= LAST_KEYLESS; id++)
        must(provide(keyed(SCIM_CREATE, id, id == KEYED, adding(1, 3))) == 0);
}

static bool is_only_in_the_keyed(uint64_t user)
{
    return !is_in(user, KEYLESS) && is_in(user, KEYED) && !is_in(user, LAST_KEYLESS);
}

Test(leavers, each_kind_of_deactivation_ends_the_memberships_without_a_key)
{
    begin_with_groups(FORMAT_DEFAULTS, false);
    patch_user(&s, 1, "active", "false");
    put_user(&s, 2, "{'userName':'b','active':false}");
    (void)RUN(&s, USERS_PATCH, patch, 3, .sets = USERS_SETS_INACTIVE);
    for (unsigned user = 1; user <= 3; user++)
        must(is_only_in_the_keyed(user));
}

Test(leavers, going_live_ends_them_for_each_unclaimed_user)
{
    begin_with_groups(FORMAT_DEFAULTS, true);
    succeed(CHANGE(rehearses, 0));
    must(is_in(1, KEYLESS) && is_only_in_the_keyed(2) && is_only_in_the_keyed(3));
}

Test(leavers, the_last_format_and_the_rise_end_none)
{
    begin_with_groups(FORMAT_DEFAULTS - 1, false);
    patch_user(&s, 1, "active", "false");
    raise_to_defaults();
    patch_user(&s, 1, "active", "false");
    must(rows_in(&s, TABLE_MEMBERS) == 9);
    patch_user(&s, 2, "active", "false");
    must(is_only_in_the_keyed(2));
}

Test(leavers, a_directory_that_matches_by_name_ends_none)
{
    begin_with_groups(FORMAT_DEFAULTS, false);
    succeed(CHANGE(match, MATCH_USER_NAME));
    patch_user(&s, 1, "active", "false");
    must(rows_in(&s, TABLE_MEMBERS) == 9);
}

Test(leavers, groups_that_await_a_takeover_keep_them_unless_the_setting_is_on)
{
    begin_with_groups(FORMAT_DEFAULTS, false);
    release_keys();
    patch_user(&s, 1, "active", "false");
    must(rows_in(&s, TABLE_MEMBERS) == 9);
    succeed(CHANGE(leavers_lose_groups, 1));
    patch_user(&s, 2, "active", "false");
    must(rows_in(&s, TABLE_MEMBERS) == 6);
}

Test(leavers, many_groups_take_short_slices_even_if_they_keep_the_leaver)
{
    begin_matching(FORMAT_DEFAULTS, false);
    post_user(&s, "{'userName':'a','externalId':'A'}");
    for (unsigned id = 1; id <= 3000; id++)
        must(provide(keyed(SCIM_CREATE, id, id < 2800 ? id : 0, adding(1, 1))) == 0);
    struct users_command leave = {
        .kind = USERS_SCIM,
        .scim = {SCIM_REPLACE, ITEM_USER, 1, .change = quoted("{'userName':'a','active':false}")}};
    uint64_t slices;
    must(run_in_slices(leave, &slices) < 2 * WORK_MS && slices > 2);
    must(rows_in(&s, TABLE_MEMBERS) == 2799);
}
