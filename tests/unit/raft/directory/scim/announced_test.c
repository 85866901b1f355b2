/* The rules of scim/announced.h that depend on formats or times. */
#include "raft/directory/scim/announced.h"

#include "tests/unit/raft/directory/admin/warnings_support.h"
#include "tests/unit/raft/directory/scim/members_support.h"

TestSuite(announced, .fini = end);

static void begin_rehearsal(uint32_t format)
{
    s = script_begin(1u << 14, format);
    succeed(ADMIN(ADMIN_CREATE, {ADMIN_DIRECTORY, .directory = {T("acme"), .rehearses = 1}}));
    s.directory = "acme";
}

static struct users_answer as_application(struct users_command command)
{
    command.actor = T("app");
    command.is_of_support = true;
    return run(&s, command);
}

static uint64_t announce(void)
{
    struct users_answer answer = as_application((struct users_command){.kind = USERS_CREATE});
    must(answer.kind == USERS_CREATED);
    return answer.created.id;
}

static enum users_answer_kind withdraw(uint64_t id)
{
    return as_application((struct users_command){.kind = USERS_WITHDRAW, .withdraw = {id}}).kind;
}

Test(announced, a_user_of_an_older_format_is_no_announcement)
{
    begin_rehearsal(FORMAT_ANNOUNCEMENTS - 1);
    uint64_t old = announce();
    must(withdraw(old) == USERS_REJECTED);
    state_skip(s.state, s.view->index + 1, FORMAT_ANNOUNCEMENTS);
    must(withdraw(old) == USERS_NOT_FOUND);
    must(withdraw(announce()) == USERS_DONE);
}

Test(announced, the_creator_of_an_older_user_may_withdraw_it_if_nothing_has_touched_it)
{
    begin_rehearsal(FORMAT_ANNOUNCEMENTS - 1);
    uint64_t old = announce(), renamed = announce(), member = announce();
    uint64_t foreign = run(&s, (struct users_command){.kind = USERS_CREATE}).created.id;
    must(rename_user(&s, renamed, "Ann").kind == USERS_PATCHED);
    struct bytes members = users_between(MEMBERS_REPLACE, member, member, false);
    must(run(&s, group_command(SCIM_CREATE, 1, members)).kind == USERS_SCIM_DONE);
    state_skip(s.state, s.view->index + 1, FORMAT_CREATORS);
    must(withdraw(renamed) == USERS_NOT_FOUND && withdraw(member) == USERS_NOT_FOUND);
    must(withdraw(foreign) == USERS_NOT_FOUND);
    struct users_command by_another = {.kind = USERS_WITHDRAW, .withdraw = {old}};
    by_another.actor = T("other");
    by_another.is_of_support = true;
    must(run(&s, by_another).kind == USERS_NOT_FOUND);
    must(withdraw(old) == USERS_DONE);
}

Test(announced, an_older_user_yields_its_name_and_can_still_be_withdrawn)
{
    begin_rehearsal(FORMAT_ANNOUNCEMENTS - 1);
    succeed(ADMIN(ADMIN_CHANGE, {ADMIN_DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_match),
                                 .directory = {T("acme"), .match = MATCH_EXTERNAL_ID}}));
    struct users_command create = {.kind = USERS_CREATE, .create.texts.email = T("liz@x.example")};
    uint64_t old = as_application(create).created.id;
    uint64_t person = ref_id(post_user(&s, "{'userName':'beth','externalId':'A'}").scim_done.ref);
    state_skip(s.state, s.view->index + 1, FORMAT_ANNOUNCEMENTS);
    must(patch_user(&s, person, "userName", "'liz@x.example'").kind == USERS_SCIM_REFUSED);
    state_skip(s.state, s.view->index + 1, FORMAT_CREATORS);
    must(patch_user(&s, person, "userName", "'liz@x.example'").kind == USERS_SCIM_DONE);
    must(withdraw(old) == USERS_DONE);
}

Test(announced, withdrawals_neither_add_to_a_mass_removal_nor_hide_one)
{
    begin_rehearsal(FORMAT_ANNOUNCEMENTS);
    for (unsigned count = 0; count < 40; count++)
        (void)announce();
    (void)delete_user(&s, 1);
    s.time_ms += MINUTE_MS;
    for (uint64_t id = 21; id <= 40; id++)
        must(withdraw(id) == USERS_DONE && withdraw(announce()) == USERS_DONE);
    for (uint64_t id = 2; id <= 10; id++) {
        must(!stands(WARNING_MASS_REMOVAL));
        (void)delete_user(&s, id);
    }
    must(shown(WARNING_MASS_REMOVAL).values.users == 10);
    must(withdraw(20) == USERS_DONE);
    (void)delete_user(&s, 11);
    must(shown(WARNING_MASS_REMOVAL).values.users == 11);
}
