/* The marks of roles/kept.h, and the warning `roles_kept`. */
#include "tests/unit/raft/directory/admin/warnings_support.h"

#define ROLE(value) "{'type':'WindowsAzureActiveDirectoryRole','value':'" value "'}"

static void set_rule(const char *attribute)
{
    struct writer out = room(128);
    put_role_rule(&out, (struct role_rule){T(attribute), T("Admin"), T("admin")});
    succeed(ADMIN(ADMIN_PUT, {ADMIN_RULE, .rule.list = writer_bytes(&out)}));
}

static void patch_roles(uint64_t id, uint8_t verb, const char *roles)
{
    struct writer out = room(1024);
    put_edit(&out, 1, &(struct edit){verb, "roles", PATCH_PLURAL | PATCH_COMPLEX, .value = roles});
    must(RUN(&s, USERS_SCIM, scim, SCIM_PATCH, ITEM_USER, id, .change = writer_bytes(&out)).kind ==
         USERS_SCIM_DONE);
}

static void begin_with_a_rule(uint32_t format)
{
    begin(format, 0);
    succeed(ADMIN(ADMIN_CREATE, {ADMIN_ROLE, .role.name = T("admin")}));
    (void)post_user(&s, "{'userName':'ann','roles':[" ROLE("Admin") "]}");
    (void)post_user(&s, "{'userName':'bob'}");
    set_rule("roles.value");
}

static void setup(void)
{
    begin_with_a_rule(FORMAT_CAUSES);
}

static void setup_format_8(void)
{
    begin_with_a_rule(FORMAT_EVIDENCE);
}

TestSuite(kept_roles, .init = setup, .fini = end);

Test(kept_roles, an_addition_of_all_roles_or_by_another_provider_marks_nobody)
{
    patch_roles(1, PATCH_ADD, "[" ROLE("Admin") "," ROLE("Reader") "]");
    patch_roles(1, PATCH_ADD, "[{'value':'Writer'}]");
    must(!stands(WARNING_ROLES_KEPT));
}

Test(kept_roles, a_mark_precedes_the_rule_and_follows_its_own_user)
{
    set_rule("title");
    patch_roles(1, PATCH_ADD, "[" ROLE("Reader") "]");
    must(!stands(WARNING_ROLES_KEPT));
    set_rule("roles.value");
    patch_roles(2, PATCH_REPLACE, "[" ROLE("Reader") "]");
    must(stands(WARNING_ROLES_KEPT));
    (void)patch_user(&s, 1, "active", "false");
    must(!stands(WARNING_ROLES_KEPT));
    (void)patch_user(&s, 1, "active", "true");
    must(stands(WARNING_ROLES_KEPT));
    patch_roles(1, PATCH_REPLACE, "[" ROLE("Reader") "]");
    must(!stands(WARNING_ROLES_KEPT));
}

Test(kept_roles, a_dismissal_and_a_release_end_all_marks)
{
    patch_roles(1, PATCH_ADD, "[" ROLE("Reader") "]");
    dismiss(WARNING_ROLES_KEPT);
    must(!stands(WARNING_ROLES_KEPT));
    patch_roles(1, PATCH_ADD, "[" ROLE("Reader") "]");
    must(stands(WARNING_ROLES_KEPT));
    release_keys();
    must(!stands(WARNING_ROLES_KEPT));
}

/* --- format 8, in which the warning is one flag of the directory ------------------------------ */

/* The worker compiles a role that is added as a string into these two operations. */
static void add_role_as_text(uint64_t id)
{
    struct writer out = room(1024);
    uint8_t shape = PATCH_PLURAL | PATCH_COMPLEX;
    put_edit(&out, 1, &(struct edit){PATCH_ADD, "roles", shape, .value = "[{'value':'Reader'}]"});
    put_edit(&out, 1, &(struct edit){PATCH_REMOVE, "roles", shape, .value = "[{'value':'{}'}]"});
    must(RUN(&s, USERS_SCIM, scim, SCIM_PATCH, ITEM_USER, id, .change = writer_bytes(&out)).kind ==
         USERS_SCIM_DONE);
}

TestSuite(kept_roles_in_format_8, .init = setup_format_8, .fini = end);

Test(kept_roles_in_format_8, any_addition_as_text_warns_and_any_replacement_ends_that)
{
    add_role_as_text(2);
    must(stands(WARNING_ROLES_KEPT));
    patch_roles(1, PATCH_REPLACE, "[" ROLE("Reader") "]");
    must(!stands(WARNING_ROLES_KEPT));
}

Test(kept_roles_in_format_8, a_dismissal_begins_no_new_round_of_marks)
{
    add_role_as_text(1);
    must(stands(WARNING_ROLES_KEPT));
    dismiss(WARNING_ROLES_KEPT);
    must(!stands(WARNING_ROLES_KEPT) && directory_profile(s.view, 1).kept_round == 0);
}
