/*
 * The rules of `group_replaced`.
 *
 *  1. A mapped group is replaced when it gets another key in a live directory, even if it had none
 *     in between. Its first key does not count, nor does one while it awaits a takeover.
 *  2. That ends with its mapping, or with a dismissal.
 *  3. The warning stands exactly while groups are replaced or held. It counts them, and shows the
 *     first of them and the roles that they give.
 *  4. In a directory that matches by key, a group that gives roles at any
 *     depth and awaits no takeover never loses its key. A provider's write with another key is
 *     refused, and no other write is refused in that way. The group is then held, and not replaced.
 *  5. A provider's write that would add a member to a held group is refused, and no other write is
 *     refused in that way. It changes nothing.
 *  6. A hold ends with the group's roles, with a release of the keys, or with a dismissal.
 */
#include "raft/directory/admin/query.h"
#include "raft/directory/store/links.h"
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

/* Before a directory has been live, the search for a group's roles may give up after so many
 * memberships of groups in groups. The model then takes the holds from the state. */
#define SEARCHED_LINKS 64u

static bool is_unsure(const struct state_view *view, uint64_t directory)
{
    struct row row = row_of_directory(TABLE_MEMBERS, directory);
    struct map_cursor cursor;
    unsigned links = 0;
    if (directory_profile(view, directory).never_live == 0)
        return false;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 1)); view_next(&cursor, &row);)
        links += ref_type(row.member.member) == ITEM_GROUP;
    return links > SEARCHED_LINKS;
}

static struct group_row group_in(const struct state_view *view, const struct step *step,
                                 uint64_t ref)
{
    struct row row = row_of_ref(step->directory.number, ref);
    return view_get(view, &row) ? row.group : (struct group_row){0};
}

static bool is_protected(const struct step *step, const struct group_row *old)
{
    uint64_t ref = ref_of(ITEM_GROUP, old->id);
    return old->version != 0 && old->mark == 0 && step->profile.match == MATCH_EXTERNAL_ID &&
           people_roles_of_group(step->before, old->directory, ref) != 0;
}

static bool is_of_provider(const struct step *step)
{
    return step->command->scope.token.len > 0;
}

/* Counts the members that the group has in `one`, but not in `other`. */
static uint64_t count_only_in(const struct state_view *one, const struct state_view *other,
                              uint64_t directory, uint64_t group)
{
    uint64_t count = 0;
    for (uint64_t ref = 0; (ref = links_members_next(one, directory, group, ref)) != 0;)
        count += !links_has(other, directory, group, ref);
    return count;
}

/* Rules 4 and 5, for a write that has succeeded. */
static void check_accepted(const struct step *step, struct cause_model *model)
{
    uint64_t ref = step->written;
    struct group_row old = group_in(step->before, step, ref), now = group_in(step->view, step, ref);
    struct item *group = causes_item(model, ref);
    uint64_t last = key_of(&old) != 0 ? key_of(&old) : group->last_key;
    if (now.version == 0)
        return;
    if (key_of(&now) != key_of(&old) && last != 0 && is_protected(step, &old))
        RULE(world_now, key_of(&now) != 0 && (key_of(&now) == last || !is_of_provider(step)),
             "a group that gives roles has lost its key");
    if (group->is_held && is_of_provider(step))
        RULE(world_now, count_only_in(step->view, step->before, model->number, ref) == 0,
             "a provider has added a member to a held group");
}

/* Rule 4, for a refusal. */
static void follow_refused_key(const struct step *step, struct cause_model *model, uint64_t ref)
{
    struct group_row old = group_in(step->before, step, ref);
    struct item *group = causes_item(model, ref);
    uint64_t last = key_of(&old) != 0 ? key_of(&old) : group->last_key;
    uint64_t sent = key_of(&(struct group_row){.document = step->refused.change});
    RULE(world_now,
         is_of_provider(step) && last != 0 && sent != 0 && sent != last &&
             (is_protected(step, &old) || is_unsure(step->before, model->number)),
         "a group's key is wrongly refused");
    RULE(world_now, group_in(step->view, step, ref).version == old.version,
         "a refused key has changed its group");
    group->is_held = true;
    group->is_replaced = false;
    COUNT(COUNT_HELD_GROUPS)++;
}

/* Rule 5, for a refusal. */
static void check_refused_members(const struct step *step, struct cause_model *model, uint64_t ref)
{
    struct reader in = reader_of(step->refused.members);
    uint64_t additions = 0, number = model->number;
    (void)get_u8(&in); /* It says whether the members replace the stored ones. */
    for (uint64_t previous = 0; reader_left(&in) > 0;) {
        struct member_change change = member_change_get(&in, &previous);
        bool was_in = links_has(step->before, number, ref, change.ref);
        additions += !was_in && !change.remove && links_exists(step->before, number, change.ref);
    }
    RULE(world_now, additions > 0 && causes_item(model, ref)->is_held && is_of_provider(step),
         "a group's members are wrongly refused");
    RULE(world_now,
         count_only_in(step->before, step->view, number, ref) == 0 &&
             count_only_in(step->view, step->before, number, ref) == 0 &&
             bytes_equal(group_in(step->before, step, ref).document,
                         group_in(step->view, step, ref).document),
         "a refused write has changed its group");
    COUNT(COUNT_HELD_ADDITIONS)++;
}

/* Rule 6. Returns the roles that the group gives, if it is still held. */
static uint64_t follow_hold(const struct step *step, struct item *group, uint64_t ref)
{
    uint64_t given = people_roles_of_group(step->view, step->directory.number, ref);
    if (step->releases || step->dismissed == WARNING_GROUP_REPLACED)
        group->is_held = false;
    else if (given == 0)
        group->is_held = is_unsure(step->view, step->directory.number) &&
                         group_in(step->view, step, ref).held_round != 0;
    return group->is_held ? given : 0;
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
    if (group->last_key != 0 && group->last_key != key && identities_is_live(step->name) &&
        !group->is_held) {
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
             (people_set_of(warning_replacement_get(shown.roles).roles) == roles ||
              is_unsure(step->view, step->directory.number)),
         "`group_replaced` of directory %u shows wrong groups or roles", step->name);
}

void causes_check_replaced_groups(const struct step *step, struct cause_model *model)
{
    struct warning_values wanted = {0};
    uint64_t roles = 0;
    unsigned refusal = step->refused.verb != 0 ? step->answer->scim_refused.refusal : 0;
    if (refusal == SCIM_GROUP_REPLACED)
        follow_refused_key(step, model, step->answer->scim_refused.other);
    if (refusal == SCIM_GROUP_HELD)
        check_refused_members(step, model, step->answer->scim_refused.other);
    if (ref_type(step->written) == ITEM_GROUP) {
        check_accepted(step, model);
        follow_write(step, model);
    }
    for (size_t i = 0; i < model->places.count; i++) {
        struct item *group = &model->item[model->places.at[i].value];
        if (group->last_key == 0 && !group->is_replaced && !group->is_held)
            continue;
        uint64_t ref = model->places.at[i].ref, given = roles_of(step->view, model->number, ref);
        if (given == 0 || step->releases)
            group->last_key = 0;
        group->is_replaced &= given != 0 && step->dismissed != WARNING_GROUP_REPLACED;
        if (group->is_held)
            given = follow_hold(step, group, ref);
        if (!group->is_replaced && !group->is_held)
            continue;
        if (wanted.groups++ == 0)
            wanted.group = ref_id(ref);
        roles |= given;
    }
    compare(step, wanted, roles);
}
