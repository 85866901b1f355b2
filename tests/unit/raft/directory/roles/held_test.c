/* Rules 4 to 7 of roles/replaced.h: a group that gives roles keeps its externalId. */
#include "raft/directory/roles/replaced.h"

#include "raft/directory/store/person.h"
#include "raft/directory/store/values.h"
#include "tests/unit/raft/directory/scim/groups_support.h"

TestSuite(held, .fini = end);

/* Group 1 has the key 1, the role, and the first two of four users. */
static void begin_with_a_mapping(uint32_t format, bool rehearses)
{
    begin_matching(format, rehearses);
    for (unsigned i = 0; i < 4; i++)
        add_user(&s, "Ann", "");
    must(provide(keyed(SCIM_CREATE, 1, 1, adding(1, 2))) == 0);
    give_role(1, "admin");
}

static unsigned replace_key(uint64_t group)
{
    return provide(keyed(SCIM_REPLACE, group, 9999, NOBODY));
}

static unsigned add_member(uint64_t group, uint64_t user)
{
    return provide(group_command(SCIM_PATCH, group, adding(user, user)));
}

static struct users_command removing_key(uint64_t group)
{
    struct writer out = room(256);
    struct users_command command = group_command(SCIM_PATCH, group, NOBODY);
    put_edit(&out, 1, &(struct edit){PATCH_REMOVE, .path = "externalId"});
    command.scim.change = writer_bytes(&out);
    return command;
}

static void nest(uint64_t inner, uint64_t outer, bool remove)
{
    struct writer out = room(32);
    uint64_t previous = 0;
    put_u8(&out, MEMBERS_AMEND);
    member_change_put(&out, &previous, (struct member_change){GROUP(inner), remove});
    write_group(SCIM_PATCH, outer, writer_bytes(&out));
}

static struct group_row stored(uint64_t id)
{
    struct row row = row_of_ref(1, GROUP(id));
    must(view_get(s.view, &row));
    return row.group;
}

static bool has_key(uint64_t id, const char *key)
{
    return bytes_equal(person_key(stored(id).document), quoted(key));
}

static uint64_t warned_groups(void)
{
    return stands(WARNING_GROUP_REPLACED) ? shown(WARNING_GROUP_REPLACED).values.groups : 0;
}

Test(held, a_refused_key_stops_additions_until_the_dismissal)
{
    begin_with_a_mapping(FORMAT_DEFAULTS, false);
    uint64_t version = stored(1).version;
    must(replace_key(1) == SCIM_GROUP_REPLACED && warned_groups() == 1);
    must(add_member(1, 3) == SCIM_GROUP_HELD && !is_in(3, 1));
    must(add_member(1, 2) == 0 && add_member(1, 77) == 0); /* These add nobody. */
    must(has_key(1, "'k1'") && stored(1).version == version);
    write_group(SCIM_PATCH, 1, adding(4, 4));
    dismiss(WARNING_GROUP_REPLACED);
    must(add_member(1, 3) == 0 && is_in(3, 1) && warned_groups() == 0);
    must(replace_key(1) == SCIM_GROUP_REPLACED && warned_groups() == 1);
}

Test(held, a_request_that_adds_changes_nothing_and_one_that_removes_works)
{
    begin_with_a_mapping(FORMAT_DEFAULTS, false);
    must(replace_key(1) == SCIM_GROUP_REPLACED);
    uint64_t version = stored(1).version;
    struct users_command put = keyed(SCIM_REPLACE, 1, 1, users_between(MEMBERS_REPLACE, 2, 4, 0));
    put.scim.change = quoted("{'displayName':'Other'}");
    must(provide(put) == SCIM_GROUP_HELD);
    must(is_in(1, 1) && is_in(2, 1) && links_count_members(s.view, 1, 1) == 2);
    must(bytes_equal(stored(1).document, keyed(SCIM_REPLACE, 1, 1, NOBODY).scim.change));
    must(stored(1).version == version);
    must(provide(group_command(SCIM_PATCH, 1, users_between(MEMBERS_AMEND, 2, 2, true))) == 0);
    must(!is_in(2, 1) && warned_groups() == 1);
}

Test(held, no_write_removes_the_key)
{
    begin_with_a_mapping(FORMAT_DEFAULTS, false);
    must(provide(removing_key(1)) == 0 && run(&s, removing_key(1)).kind == USERS_SCIM_DONE);
    must(provide(keyed(SCIM_REPLACE, 1, 0, NOBODY)) == 0);
    must(has_key(1, "'k1'") && warned_groups() == 0);
}

Test(held, the_last_format_only_warns_and_its_mark_holds_nothing)
{
    begin_with_a_mapping(FORMAT_DEFAULTS - 1, false);
    must(replace_key(1) == 0 && has_key(1, "'k9999'") && warned_groups() == 1);
    must(provide(removing_key(1)) == 0 && has_key(1, "") && stored(1).held_round == 0);
    raise_to_defaults();
    must(add_member(1, 3) == 0);
    must(provide(keyed(SCIM_REPLACE, 1, 5, NOBODY)) == SCIM_GROUP_REPLACED && warned_groups() == 1);
    must(replace_key(1) == 0); /* It is the key that was removed. */
}

Test(held, the_vendor_may_replace_the_key)
{
    begin_with_a_mapping(FORMAT_DEFAULTS, false);
    must(replace_key(1) == SCIM_GROUP_REPLACED);
    must(run(&s, keyed(SCIM_REPLACE, 1, 9999, NOBODY)).kind == USERS_SCIM_DONE);
    must(warned_groups() == 1 && replace_key(1) == 0 && add_member(1, 3) == SCIM_GROUP_HELD);
}

Test(held, a_release_or_an_unmapping_ends_the_hold)
{
    begin_with_a_mapping(FORMAT_DEFAULTS, false);
    must(replace_key(1) == SCIM_GROUP_REPLACED);
    give_role(1, "");
    must(warned_groups() == 0 && provide(keyed(SCIM_REPLACE, 1, 2, adding(3, 3))) == 0);
    give_role(1, "admin");
    must(add_member(1, 4) == 0 && replace_key(1) == SCIM_GROUP_REPLACED);
    succeed(ADMIN(ADMIN_RELEASE, {ADMIN_DIRECTORY, .directory = {T("acme"), .is_of_ctl = 1}}));
    must(warned_groups() == 0 && provide(keyed(SCIM_CREATE, 1, 3, adding(1, 1))) == 0);
    must(has_key(1, "'k3'") && is_in(1, 1) && replace_key(1) == SCIM_GROUP_REPLACED);
}

static void protects_nested_groups(bool rehearses)
{
    begin_with_a_mapping(FORMAT_DEFAULTS, rehearses);
    for (unsigned id = 2; id <= 4; id++)
        must(provide(keyed(SCIM_CREATE, id, id, NOBODY)) == 0);
    nest(2, 1, false);
    nest(3, 2, false);
    nest(2, 3, false);
    must(replace_key(3) == SCIM_GROUP_REPLACED && replace_key(4) == 0);
    must(add_member(3, 3) == SCIM_GROUP_HELD && add_member(2, 3) == 0);
    struct warning warning = shown(WARNING_GROUP_REPLACED);
    must(warning.values.group == 3);
    must(bytes_equal(warning_replacement_get(warning.roles).roles, T("admin")));
    nest(2, 1, true);
    must(warned_groups() == 0 && add_member(3, 3) == 0);
}

Test(held, a_group_within_a_mapped_group_is_protected)
{
    protects_nested_groups(false);
}

Test(held, a_group_within_a_mapped_group_is_protected_before_roles_take_effect)
{
    protects_nested_groups(true);
}

Test(held, many_groups_are_held_at_once_and_freed_by_one_dismissal)
{
    begin_with_a_mapping(FORMAT_DEFAULTS, true);
    for (unsigned id = 2; id <= 100; id++) {
        must(provide(keyed(SCIM_CREATE, id, id, NOBODY)) == 0);
        nest(id, id - 1, false);
        uint64_t before = work_meter;
        must(replace_key(id) == SCIM_GROUP_REPLACED && work_meter - before < 5 * WORK_MS);
    }
    must(warned_groups() == 99 && add_member(100, 1) == SCIM_GROUP_HELD);
    dismiss(WARNING_GROUP_REPLACED);
    must(replace_key(2) == SCIM_GROUP_REPLACED && warned_groups() == 1 && add_member(100, 1) == 0);
}
