/* Rules 5 to 7 of roles/losses.c, and the events of `roles_lost`. */
#include "raft/directory/protocol/cut.h"
#include "tests/unit/raft/directory/admin/warnings_support.h"

/* User 1 is the only admin, nobody is a nurse, and users 2 to 13 work in the project. */
enum { ADMINS = 1, NURSES, PROJECT };

static void join(uint64_t group_id, uint64_t user)
{
    write_group(SCIM_PATCH, group_id, users_between(MEMBERS_AMEND, user, user, false));
}

static void quit(uint64_t group_id, uint64_t user)
{
    write_group(SCIM_PATCH, group_id, users_between(MEMBERS_AMEND, user, user, true));
}

static void populate(uint32_t format)
{
    static const char *const roles[] = {
        [ADMINS] = "admin", [NURSES] = "nurse", [PROJECT] = "_project"};
    begin(format, 0);
    succeed(ADMIN(ADMIN_CREATE, {ADMIN_ROLE, .role.name = T("admin")}));
    succeed(ADMIN(ADMIN_CREATE, {ADMIN_ROLE, .role.name = T("nurse")}));
    succeed(ADMIN(ADMIN_CREATE, {ADMIN_OWN_ROLE, .own_role.name = T("_project")}));
    for (uint64_t id = ADMINS; id <= PROJECT; id++) {
        write_group(SCIM_CREATE, id, T(""));
        succeed(ADMIN(ADMIN_PUT, {ADMIN_MAPPING, .mapping = {id, .roles = T(roles[id])}}));
    }
    for (uint64_t id = 1; id <= 13; id++) {
        must(is_created(add_user(&s, "Ann", ""), id));
        join(id == 1 ? ADMINS : PROJECT, id);
    }
}

static void setup(void)
{
    populate(FORMAT_CAUSES);
}

TestSuite(losses, .init = setup, .fini = end);

Test(losses, a_leaver_who_first_loses_its_group_is_never_announced)
{
    quit(PROJECT, 2);
    quit(ADMINS, 1);
    must(stands(WARNING_ROLES_LOST) && announced_after(10000) == 0);
    (void)patch_user(&s, 1, "active", "false");
    must(announced_after(0) == EVENT_WARNING_ENDED);
}

Test(losses, neither_an_empty_group_nor_the_last_holders_deletion_is_a_loss)
{
    write_group(SCIM_DELETE, NURSES, T(""));
    join(ADMINS, 2);
    quit(ADMINS, 2);
    (void)RUN(&s, USERS_SCIM, scim, SCIM_DELETE, ITEM_USER, .id = 1);
    must(!stands(WARNING_ROLES_LOST));
}

Test(losses, an_exchange_is_no_loss_in_either_order)
{
    succeed(CHANGE(default_role, T("nurse")));
    quit(ADMINS, 1);
    join(NURSES, 1);
    must(!stands(WARNING_ROLES_LOST));
    join(ADMINS, 1);
    quit(NURSES, 1);
    must(!stands(WARNING_ROLES_LOST));
}

Test(losses, a_gain_excuses_neither_a_deletion_nor_a_much_later_loss)
{
    join(NURSES, 1);
    write_group(SCIM_DELETE, ADMINS, T(""));
    must(stands(WARNING_ROLES_LOST));
    dismiss(WARNING_ROLES_LOST);
    join(PROJECT, 1);
    s.time_ms += 2 * HOUR_MS;
    quit(NURSES, 1);
    must(stands(WARNING_ROLES_LOST));
}

Test(losses, a_gain_that_is_left_only_as_the_default_role_excuses_nothing)
{
    succeed(CHANGE(default_role, T("nurse")));
    join(NURSES, 2);
    join(NURSES, 1);
    quit(NURSES, 1);
    quit(ADMINS, 1);
    must(stands(WARNING_ROLES_LOST));
}

Test(losses, a_gain_excuses_no_deletion_that_arrives_in_stages)
{
    join(NURSES, 1);
    struct users_command command = group_command(SCIM_DELETE, ADMINS, T(""));
    struct writer whole = room(256);
    users_command_put(&whole, &command);
    struct cut cut = {writer_bytes(&whole), request_id_of(7), .part_bytes = 8};
    for (uint32_t number = 0; number <= cut_parts(&cut); number++) {
        struct writer part = room(256);
        cut_put(&part, &cut, number);
        must(users_command_decode(writer_bytes(&part), &command) == 0);
        must(run(&s, command).kind == USERS_SCIM_DONE);
    }
    must(command.kind == USERS_FINISH && stands(WARNING_ROLES_LOST));
}

Test(losses, an_unclaimed_user_loses_nothing_in_a_rehearsal)
{
    succeed(CHANGE(match, MATCH_EXTERNAL_ID));
    release_keys();
    quit(ADMINS, 1);
    must(!stands(WARNING_ROLES_LOST));
}

Test(losses, end_with_their_roles)
{
    write_group(SCIM_DELETE, PROJECT, T(""));
    write_group(SCIM_DELETE, ADMINS, T(""));
    must(shown(WARNING_ROLES_LOST).values.users == 13);
    succeed(ADMIN(ADMIN_DELETE, {ADMIN_OWN_ROLE, .own_role.name = T("_project")}));
    must(shown(WARNING_ROLES_LOST).values.users == 1);
    s.directory = "default";
    succeed(ADMIN(ADMIN_DELETE, {ADMIN_ROLE, .role.name = T("admin")}));
    must(!stands(WARNING_ROLES_LOST));
}

Test(losses, of_many_users_are_forgotten_in_slices)
{
    uint64_t slices;
    for (uint64_t id = 14; id <= 2000; id++)
        must(is_created(add_user(&s, "Ann", ""), id));
    write_group(SCIM_PATCH, PROJECT, users_between(MEMBERS_AMEND, 14, 2000, false));
    write_group(SCIM_DELETE, PROJECT, T(""));
    struct users_command deletion =
        ADMIN(ADMIN_DELETE, {ADMIN_OWN_ROLE, .own_role.name = T("_project")});
    must(run_in_slices(deletion, &slices) < 2 * WORK_MS && slices > 1);
    must(!stands(WARNING_ROLES_LOST));
}

Test(losses, a_small_one_expires_in_a_week_and_is_not_counted_again)
{
    quit(ADMINS, 1);
    must(stands_after(7 * DAY_MS - 1, WARNING_ROLES_LOST) && !stands_after(1, WARNING_ROLES_LOST));
    write_group(SCIM_DELETE, PROJECT, T(""));
    must(shown(WARNING_ROLES_LOST).values.users == 12 &&
         shown(WARNING_ROLES_LOST).since_ms == s.time_ms);
}

Test(losses, a_large_one_is_announced_again_and_stays)
{
    quit(ADMINS, 1);
    must(announced_after(MINUTE_MS) == EVENT_WARNING);
    write_group(SCIM_DELETE, PROJECT, T(""));
    must(announced_after(0) == EVENT_WARNING && announced_after(8 * DAY_MS) == 0);
    write_group(SCIM_PATCH, NURSES, users_between(MEMBERS_AMEND, 1, 13, false));
    must(shown(WARNING_ROLES_LOST).values.users == 13);
}

Test(losses_upgrade, ends_a_warning_without_users_and_lets_links_dismiss, .fini = end)
{
    populate(FORMAT_EVIDENCE);
    struct users_command link = ADMIN(ADMIN_CREATE, {ADMIN_TOKEN, .token = {.name = T("link"),
                                                                            .role = TOKEN_SETUP,
                                                                            .directory = T("acme"),
                                                                            .may_map = 1,
                                                                            .hash = hash_of(1)}});
    link.keyed = true;
    succeed(link);
    (void)RUN(&s, USERS_SCIM, scim, SCIM_DELETE, ITEM_USER, .id = 1);
    s.token = 1;
    must(is_denied(run(&s, CHANGE(warning, WARNING_ROLES_LOST + 1)), DENIAL_ROLE));
    must(stands(WARNING_ROLES_LOST));
    upgrade();
    must(!stands(WARNING_ROLES_LOST));
    dismiss(WARNING_ROLES_LOST);
    dismiss(WARNING_ROLES_KEPT);
}
