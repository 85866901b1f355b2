/* The rules of roles/replaced.h that depend on formats or times. */
#include "raft/directory/roles/replaced.h"

#include "tests/unit/raft/directory/admin/warnings_support.h"

TestSuite(replaced, .fini = end);

static void write_key(enum scim_verb verb, uint64_t id, char key)
{
    char document[64];
    snprintf(document, sizeof(document), "{\"displayName\":\"IT\",\"externalId\":\"%c\"}", key);
    struct users_command command = group_command(verb, id, (struct bytes){0});
    command.scim.change = T(document);
    must(run(&s, command).kind == USERS_SCIM_DONE);
}

static void begin_with_two_mappings(uint32_t format)
{
    begin(format, 0);
    succeed(ADMIN(ADMIN_CREATE, {ADMIN_ROLE, .role.name = T("admin")}));
    write_key(SCIM_CREATE, 0, 'a');
    write_key(SCIM_CREATE, 0, 'b');
    for (uint64_t id = 1; id <= 2; id++)
        succeed(ADMIN(ADMIN_PUT, {ADMIN_MAPPING, .mapping = {id, .roles = T("admin")}}));
}

Test(replaced, an_older_format_marks_nothing)
{
    begin_with_two_mappings(FORMAT_GROUP_KEYS - 1);
    write_key(SCIM_REPLACE, 1, 'c');
    must(!stands(WARNING_GROUP_REPLACED));
    must(run(&s, CHANGE(warning, WARNING_GROUP_REPLACED + 1u)).kind == USERS_REJECTED);
    state_skip(s.state, s.view->index + 1, FORMAT_GROUP_KEYS);
    write_key(SCIM_REPLACE, 2, 'd');
    must(shown(WARNING_GROUP_REPLACED).values.groups == 1);
}

Test(replaced, a_dismissed_mark_stays_ended_although_no_time_passes)
{
    begin_with_two_mappings(FORMAT_GROUP_KEYS);
    write_key(SCIM_REPLACE, 1, 'c');
    must(announced_after(0) == EVENT_WARNING);
    dismiss(WARNING_GROUP_REPLACED);
    must(announced_after(0) == EVENT_WARNING_ENDED);
    write_key(SCIM_REPLACE, 2, 'd');
    must(shown(WARNING_GROUP_REPLACED).values.group == 2);
}
