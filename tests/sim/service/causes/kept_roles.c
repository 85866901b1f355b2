/*
 * The rules of `roles_kept`.
 *
 *  1. An `add` with Entra ID's type marks its user if it leaves a stored role unnamed.
 *  2. The mark ends when the roles are replaced, or a `remove` leaves at most one. A release of the
 *     keys and a dismissal end all marks.
 *  3. The warning stands exactly while a marked user is active, and a rule reads `roles.value`.
 */
#include "raft/directory/protocol/document.h"
#include "raft/directory/store/values.h"
#include "tests/sim/service/causes/models.h"
#include "tests/sim/service/choices.h"

/* Counts the written user's roles, except those with this value. */
static unsigned count_roles(const struct step *step, struct bytes except)
{
    struct row row = row_of_ref(step->directory.number, step->written);
    if (!view_get(step->view, &row) || row.user.document.len == 0)
        return 0;
    struct bytes roles = document_member(row.user.document, "roles"), role;
    unsigned count = 0;
    for (struct reader in = reader_of(roles); document_next_element(&in, roles, &role);)
        count += !bytes_equal(service_text(role, "value"), except);
    return count;
}

static bool is_marked_after(const struct step *step, bool was_marked)
{
    if (step->scim.verb != SCIM_PATCH)
        return false;
    if (!bytes_equal(step->patch.name, bytes_of_text("roles")))
        return was_marked;
    if (step->patch.verb == PATCH_REMOVE)
        return was_marked && count_roles(step, bytes_of_text("")) > 1;
    if (step->patch.verb == PATCH_REPLACE)
        return false;
    struct bytes role = bytes_of(step->patch.value.at + 1, step->patch.value.len - 2);
    bool is_of_entra = bytes_begin(service_text(role, "type"), "WindowsAzureActiveDirectoryRole");
    return was_marked || (is_of_entra && count_roles(step, service_text(role, "value")) > 0);
}

static bool has_rule(const struct step *step)
{
    struct rule_sets rules = choices_rules(step->view, step->directory.number);
    for (unsigned i = 0; i < CHOICES_RULES; i++)
        if (rules.roles[i] != 0 && bytes_begin(choices_rule(i).attribute, "roles.value"))
            return true;
    return false;
}

void causes_check_kept_roles(const struct step *step, struct cause_model *model)
{
    bool has_user = false;
    if (step->scim.verb != 0 && step->scim.type == ITEM_USER) {
        struct item *user = causes_item(model, step->written);
        user->is_marked = is_marked_after(step, user->is_marked);
    }
    for (size_t i = 0; i < model->places.count; i++) {
        struct item *user = &model->item[model->places.at[i].value];
        user->is_marked &= !step->releases && step->dismissed != WARNING_ROLES_KEPT;
        if (!user->is_marked)
            continue;
        struct row row = row_of_ref(model->number, model->places.at[i].ref);
        has_user |= view_get(step->view, &row) && causes_is_active(&row);
    }
    bool stands = has_user && has_rule(step);
    COUNT(COUNT_KEPT_ROLES) += stands && step->patch.verb == PATCH_ADD;
    RULE(world_now, WARNING_STANDS(step->profile, WARNING_ROLES_KEPT, step->now_ms) == stands,
         "`roles_kept` of directory %u is %s", step->name, stands ? "missing" : "false");
}
