/*
 * The catalogue of roles, and the mappings of groups to roles. Every role that a directory uses
 * must exist, even while the directory is being loaded from a backup. Only the leftover rows of a
 * deleted directory may refer to a missing role.
 *
 * A mapping with an unknown role is refused with 422. At MAPPINGS_MAX, only a further mapping is
 * refused, with 409. Deleting a custom role with `unmap` also deletes the mappings and rules that
 * have no role left.
 */
#include "raft/directory/admin/catalogue.h"

#include "raft/directory/admin/admin_private.h"
#include "raft/directory/history/unsettled.h"
#include "raft/directory/protocol/mapping.h"
#include "raft/directory/roles/headcount.h"
#include "raft/directory/roles/replaced.h"
#include "raft/directory/roles/roles_private.h"
#include "raft/directory/roles/waiting.h"
#include "raft/directory/scim/scim_private.h"
#include "raft/directory/store/links.h"

/* --- roles ------------------------------------------------------------------------------------ */

struct admin_object catalogue_describe(const struct state_view *view, const struct row *row)
{
    (void)view;
    return row_to_object(row->table == TABLE_ROLES ? ADMIN_ROLE : ADMIN_OWN_ROLE, row);
}

/* A role's slot is its bit position in a role mask. Returns a mask of the slots in use. */
static uint64_t used_slots(const struct state_view *view)
{
    struct row row = {.table = TABLE_ROLES};
    struct map_cursor cursor;
    uint64_t slots = 0;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 0)); view_next(&cursor, &row);)
        slots |= UINT64_C(1) << row.role.slot;
    return slots;
}

bool catalogue_lacks(const struct state_view *view, uint64_t directory, struct bytes roles,
                     struct users_answer *ret_refusal)
{
    for (struct bytes name; role_list_next(&roles, &name);) {
        if (!role_mask_any(roles_mask(view, directory, name))) {
            *ret_refusal = ANSWER(USERS_ROLE_FAULT, role_fault, ROLE_UNKNOWN, name);
            return true;
        }
    }
    return false;
}

static struct users_answer refuse_if_used(const struct state_view *view, struct bytes role)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_ROLE_USES, role.len);
    struct bytes name = {0};
    put_raw(&key, role);
    for (uint64_t cursor = 0; (cursor = view_index_next(view, key, cursor)) != 0;)
        if (directory_name_of(view, cursor - 1, &name) ||
            view_get(view, &ROW(TABLE_LOADS, load, .directory = cursor - 1)))
            return ANSWER(USERS_ROLE_FAULT, role_fault, ROLE_IN_USE, name);
    return ADMIN_ACCEPTED;
}

struct users_answer catalogue_prepare(struct applying *entry, struct admin_change *change)
{
    struct role_row *role = &change->row.role;
    if (change->verb == ADMIN_DELETE) {
        struct users_answer answer = refuse_if_used(entry->view, role->name);
        if (answer.kind == USERS_OBJECT)
            members_forget_role(entry, role->slot);
        return answer;
    }
    if (change->verb == ADMIN_CHANGE)
        return ADMIN_ACCEPTED;
    if (change->before != nullptr)
        return ANSWER(USERS_ROLE_FAULT, role_fault, ROLE_EXISTS, role->name);
    if (view_count(entry->view, TABLE_ROLES) == ROLES_MAX)
        return ANSWER(USERS_OVER_LIMIT, over_limit, ROLES_MAX, ROLES_MAX);
    role->slot = (uint64_t)__builtin_ctzll(~used_slots(entry->view));
    role->created_ms = entry->time_ms;
    return ADMIN_ACCEPTED;
}

/* --- a directory's own roles ------------------------------------------------------------------ */

static struct users_answer refuse_if_full(const struct state_view *view,
                                          const struct own_role_row *role)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_OWN_BYTES, role->directory);
    struct bytes sum;
    uint64_t bytes = 0;
    if (map_get(&view->indexes, writer_bytes(&key), &sum)) {
        struct reader in = reader_of(sum);
        bytes = get_u64(&in);
    }
    if (role->slot >= ROLE_SLOTS)
        return ANSWER(USERS_OVER_LIMIT, over_limit, OWN_ROLES_MAX, OWN_ROLES_MAX);
    if (bytes + role->name.len > OWN_ROLES_BYTES_MAX)
        return ANSWER(USERS_OVER_LIMIT, over_limit, bytes, OWN_ROLES_BYTES_MAX);
    return ADMIN_ACCEPTED;
}

bool catalogue_takes_own(const struct state_view *view, const struct row *row)
{
    const struct own_role_row *role = &row->own_role;
    struct admin_object object = catalogue_describe(view, row);
    return admin_values_valid(&object, ADMIN_BIT(ADMIN_OWN_ROLE_name)) && role->slot >= ROLES_MAX &&
           roles_own_name(view, role->directory, role->slot).len == 0 &&
           refuse_if_full(view, role).kind == USERS_OBJECT;
}

struct users_answer catalogue_prepare_own(struct applying *entry, struct admin_change *change)
{
    struct own_role_row *role = &change->row.own_role;
    if (change->verb == ADMIN_DELETE) {
        if (change->wanted->own_role.unmap == 0 &&
            roles_is_used(entry->view, role->directory, role->name))
            return ANSWER(USERS_ROLE_FAULT, role_fault, ROLE_IN_USE, entry->directory.name);
        entry->state->pending.deletes_role = true;
        members_forget_role(entry, role->slot);
    }
    if (change->verb != ADMIN_CREATE)
        return ADMIN_ACCEPTED;
    if (change->before != nullptr)
        return ANSWER(USERS_ROLE_FAULT, role_fault, ROLE_EXISTS, role->name);
    role->slot = ROLES_MAX;
    while (roles_own_name(entry->view, role->directory, role->slot).len > 0)
        role->slot++;
    role->created_ms = entry->time_ms;
    return refuse_if_full(entry->view, role);
}

/* --- mappings --------------------------------------------------------------------------------- */

struct admin_object mappings_describe(const struct state_view *view, const struct row *row)
{
    const struct mapping_row *mapping = &row->mapping;
    struct admin_object object = row_to_object(ADMIN_MAPPING, row);
    struct row group = ROW(TABLE_GROUPS, group, mapping->directory, .id = mapping->group);
    if (view_get(view, &group))
        mapping_name_group(&object.mapping, group.group.document, view->counters.format);
    object.mapping.members = links_count_members(view, mapping->directory, mapping->group);
    object.mapping.groups = links_count_subgroups(view, mapping->directory, mapping->group);
    object.mapping.replaced = replaced_is_marked(view, mapping);
    object.mapping.users = object.mapping.members - object.mapping.groups;
    return object;
}

void mappings_count_active(const struct state_view *view, struct admin_object *object)
{
    struct headcount count = headcount_of(view, object->mapping.directory, object->mapping.group);
    object->sets |= ADMIN_BIT(ADMIN_MAPPING_active_users);
    object->mapping.active_users = count.users;
    object->mapping.is_partial = count.is_partial;
}

/* Sets the refusal, and returns true, if the command's conditions do not hold for these roles. */
static bool fails_conditions(const struct applying *entry, struct bytes roles,
                             struct users_answer *ret_refusal)
{
    const struct users_command *command = entry->command;
    if (command->admin.wanted.mapping.is_conditional == 0 ||
        mapping_conditions_hold(&command->if_match, &command->if_none_match, roles))
        return false;
    /* As in rules_apply, this cancels the `etag_base` that apply.c adds to an ETag other than 0. */
    uint64_t etag = roles.len > 0 ? mapping_etag(roles) - entry->directory.etag_base : 0;
    *ret_refusal = ANSWER(USERS_CONDITION_FAILED, condition_failed, 0, etag);
    return true;
}

struct users_answer mappings_delete_waiting(struct applying *entry, uint64_t group)
{
    struct row row = ROW(TABLE_WAITING, waiting, entry->directory.number, .group = group);
    struct users_answer refusal;
    if (!view_get(entry->view, &row))
        return ANSWER(USERS_NOT_FOUND, not_found, group);
    if (fails_conditions(entry, row.waiting.roles, &refusal))
        return refusal;
    waiting_delete(entry, &row);
    return ANSWER(USERS_DONE, done, group);
}

/* A PUT without roles deletes the mapping, and succeeds even if the group has none. */
struct users_answer mappings_prepare(struct applying *entry, struct admin_change *change)
{
    struct state_view *view = entry->view;
    const struct mapping_row *mapping = &change->row.mapping;
    struct map_range all = view_range(view, &change->row, 1);
    struct users_answer refusal;
    if (change->before == nullptr && !links_group_exists(view, mapping->directory, mapping->group))
        return ANSWER(USERS_NOT_FOUND, not_found, mapping->group);
    struct bytes old =
        change->before != nullptr ? change->before->mapping.roles : (struct bytes){0};
    if (fails_conditions(entry, old, &refusal))
        return refusal;
    if (change->wanted->mapping.roles.len == 0) {
        change->verb = ADMIN_DELETE;
        unsettled_follow_unmapping(entry, mapping->group);
        return ADMIN_ACCEPTED;
    }
    if (catalogue_lacks(view, mapping->directory, mapping->roles, &refusal))
        return refusal;
    if (change->before == nullptr && all.end - all.first >= MAPPINGS_MAX)
        return ANSWER(USERS_OVER_LIMIT, over_limit, all.end - all.first, MAPPINGS_MAX);
    struct row profile = {TABLE_PROFILES, .profile = directory_profile(view, mapping->directory)};
    profile.profile.has_roles = profile.profile.never_live == 0;
    view_store(view, &profile);
    return ADMIN_ACCEPTED;
}
