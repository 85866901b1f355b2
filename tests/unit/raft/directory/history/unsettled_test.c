/* What settles a refused write from FORMAT_CAUSES on. */
#include "tests/unit/raft/directory/admin/warnings_support.h"

static void setup(void)
{
    begin(FORMAT_CAUSES, 0);
    succeed(CHANGE(match, MATCH_EXTERNAL_ID));
    (void)post_user(&s, "{'userName':'ann','externalId':'7f3a'}");
}

TestSuite(unsettled, .init = setup, .fini = end);

static struct users_command refused(const char *method, const char *path, uint64_t flags)
{
    return noted(NOTE_DENIED_TOKEN,
                 (struct refusal){.status = 401, .method = T(method), .path = T(path)},
                 (struct note_facts){.flags = flags});
}

Test(unsettled, a_removal_outlasts_writes_that_do_not_name_active)
{
    succeed(refused("PATCH", "/Users/1", 0));
    succeed(refused("PATCH", "/Users/1", NOTE_DEACTIVATES));
    (void)patch_user(&s, 1, "title", "'Nurse'");
    (void)put_user(&s, 1, "{'userName':'ann'}");
    must(stands(WARNING_REFUSED));
    (void)patch_user(&s, 1, "active", "true");
    must(!stands(WARNING_REFUSED));
}

Test(unsettled, a_late_note_of_a_removal_yields_only_to_a_decision)
{
    struct users_command late = refused("DELETE", "/Users/1", 0);
    (void)patch_user(&s, 1, "active", "true");
    succeed(late);
    must(!stands(WARNING_REFUSED));
    late = refused("DELETE", "/Users/1", 0);
    (void)patch_user(&s, 1, "title", "'Nurse'");
    succeed(late);
    must(stands(WARNING_REFUSED));
    (void)delete_user(&s, 1);
    must(!stands(WARNING_REFUSED));
}

Test(unsettled, a_removal_outlasts_a_release_until_the_claim)
{
    succeed(refused("DELETE", "/Users/1", 0));
    release_keys();
    must(stands(WARNING_REFUSED));
    (void)patch_user(&s, 1, "externalId", "'91c2'");
    must(!stands(WARNING_REFUSED));
}

Test(unsettled, a_group_counts_until_its_mapping_ends)
{
    const struct users_command ends[] = {
        ADMIN(ADMIN_DELETE, {ADMIN_MAPPING, .mapping.group = 1}),
        ADMIN(ADMIN_DELETE, {ADMIN_OWN_ROLE, .own_role = {T("_own"), .unmap = 1}})};
    write_group(SCIM_CREATE, 1, T(""));
    succeed(ADMIN(ADMIN_CREATE, {ADMIN_OWN_ROLE, .own_role.name = T("_own")}));
    for (size_t i = 0; i < ARRAY_LEN(ends); i++) {
        succeed(ADMIN(ADMIN_PUT, {ADMIN_MAPPING, .mapping = {1, .roles = T("_own")}}));
        succeed(refused("PATCH", "/Groups/g1", 0));
        must(stands(WARNING_REFUSED));
        succeed(ends[i]);
        must(!stands(WARNING_REFUSED));
    }
}

Test(unsettled, an_unannounced_warning_gets_its_end_and_delays_no_other)
{
    succeed(refused("PATCH", "/Users/1", 0));
    (void)patch_user(&s, 1, "title", "'Nurse'");
    must(announced_after(0) == EVENT_WARNING_ENDED && announced_after(1) == 0);
    succeed(refused("PATCH", "/Users/1", 0));
    must(announced_after(0) == EVENT_WARNING);
}

Test(unsettled, in_format_8_a_group_counts_beyond_its_mapping)
{
    end();
    begin(FORMAT_EVIDENCE, 0);
    write_group(SCIM_CREATE, 1, T(""));
    succeed(ADMIN(ADMIN_CREATE, {ADMIN_OWN_ROLE, .own_role.name = T("_own")}));
    succeed(ADMIN(ADMIN_PUT, {ADMIN_MAPPING, .mapping = {1, .roles = T("_own")}}));
    succeed(refused("PATCH", "/Groups/g1", 0));
    succeed(ADMIN(ADMIN_DELETE, {ADMIN_MAPPING, .mapping.group = 1}));
    must(rows_in(&s, TABLE_UNSETTLED) == 1 && stands(WARNING_REFUSED));
}
