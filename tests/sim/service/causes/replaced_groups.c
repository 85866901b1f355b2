/*
 * The rules of `group_replaced`.
 *
 *  1. A mapped group is replaced when it gets another key in a live directory, even if it had none
 *     in between. Its first key does not count, nor does one while it awaits a takeover.
 *  2. That ends with its mapping, or with a dismissal.
 *  3. The warning stands exactly while groups are replaced. It counts them, and shows the first of
 *     them and the roles that they give.
 */
#include "raft/directory/admin/query.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/values.h"
#include "tests/sim/service/causes/models.h"
#include "tests/sim/service/identities.h"

static uint64_t key_of(const struct group_row *group)
{
    return person_key(group->document).len > 0 ? person_key_hash(group->document) : 0;
}

static uint64_t roles_of(const struct state_view *view, uint64_t directory, uint64_t ref)
{
    struct row row = {TABLE_MAPPINGS, .mapping = {directory, .group = ref_id(ref)}};
    return view_get(view, &row) ? people_set_of(row.mapping.roles) : 0;
}

static void follow_write(const struct step *step, struct cause_model *model)
{
    struct row old = row_of_ref(model->number, step->written), now = old;
    if (!view_get(step->before, &old) || !view_get(step->view, &now) ||
        roles_of(step->before, model->number, step->written) == 0)
        return;
    struct item *group = causes_item(model, step->written);
    uint64_t key = key_of(&now.group);
    if (old.group.mark != 0)
        group->last_key = 0;
    else if (key_of(&old.group) != 0)
        group->last_key = key_of(&old.group);
    if (key == 0)
        return;
    if (group->last_key != 0 && group->last_key != key && identities_is_live(step->name)) {
        group->is_replaced = true;
        COUNT(COUNT_REPLACED_GROUPS)++;
    }
    group->last_key = key;
}

static void compare(const struct step *step, struct warning_values wanted, uint64_t roles)
{
    bool stands = WARNING_STANDS(step->profile, WARNING_GROUP_REPLACED, step->now_ms);
    RULE(world_now, stands == (wanted.groups > 0), "`group_replaced` of directory %u is %s",
         step->name, stands ? "false" : "missing");
    if (!stands)
        return;
    struct row row = {TABLE_DIRECTORIES, .directory = step->directory};
    struct admin_directory directory = directory_describe(step->view, &row).directory;
    struct warning shown = warning_of(&directory, WARNING_GROUP_REPLACED, step->now_ms);
    RULE(world_now,
         shown.values.groups == wanted.groups && shown.values.group == wanted.group &&
             people_set_of(warning_replacement_get(shown.roles).roles) == roles,
         "`group_replaced` of directory %u shows wrong groups or roles", step->name);
}

void causes_check_replaced_groups(const struct step *step, struct cause_model *model)
{
    struct warning_values wanted = {0};
    uint64_t roles = 0;
    if (ref_type(step->written) == ITEM_GROUP)
        follow_write(step, model);
    for (size_t i = 0; i < model->places.count; i++) {
        struct item *group = &model->item[model->places.at[i].value];
        if (group->last_key == 0 && !group->is_replaced)
            continue;
        uint64_t ref = model->places.at[i].ref, given = roles_of(step->view, model->number, ref);
        if (given == 0 || step->releases)
            group->last_key = 0;
        group->is_replaced &= given != 0 && step->dismissed != WARNING_GROUP_REPLACED;
        if (!group->is_replaced)
            continue;
        if (wanted.groups++ == 0)
            wanted.group = ref_id(ref);
        roles |= given;
    }
    compare(step, wanted, roles);
}
