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

static void setup(void)
{
    begin(FORMAT_CAUSES, 0);
    succeed(ADMIN(ADMIN_CREATE, {ADMIN_ROLE, .role.name = T("admin")}));
    (void)post_user(&s, "{'userName':'ann','roles':[" ROLE("Admin") "]}");
    (void)post_user(&s, "{'userName':'bob'}");
    set_rule("roles.value");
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
