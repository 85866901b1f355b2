#include "raft/directory/roles/roles_private.h"

#include <string.h>

#include "raft/directory/protocol/key.h"
#include "raft/directory/store/links.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/rule_index.h"

/* The search for the mappings above a group follows at most this many memberships. */
#define SEARCHED_LINKS_MAX 64u

struct role_mask roles_mask(const struct state_view *view, uint64_t directory, struct bytes names)
{
    struct role_mask mask = ROLE_MASK_NONE;
    for (struct bytes name; role_list_next(&names, &name);) {
        bool is_own = role_name_is_own(name);
        struct row row = is_own ? ROW(TABLE_OWN_ROLES, own_role, directory, .name = name)
                                : ROW(TABLE_ROLES, role, .name = name);
        if (view_get(view, &row))
            mask = role_mask_or(mask, role_mask_of(is_own ? row.own_role.slot : row.role.slot));
    }
    return mask;
}

uint64_t roles_default_mask(const struct state_view *view, struct bytes name)
{
    return roles_mask(view, 0, name).words[0];
}

struct bytes roles_own_name(const struct state_view *view, uint64_t directory, uint64_t slot)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_OWN_SLOTS, directory);
    struct bytes name;
    key_put_number(&key, slot);
    return map_get(&view->indexes, writer_bytes(&key), &name) ? name : bytes_of_text("");
}

bool roles_is_used(const struct state_view *view, uint64_t directory, struct bytes name)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_ROLE_USES, name.len);
    put_raw(&key, name);
    return view_index_next(view, key, directory) == directory + 1;
}

static void insert_sorted(struct bytes *names, size_t count, struct bytes name)
{
    size_t low = 0;
    for (size_t high = count; low < high;) {
        size_t middle = (low + high) / 2;
        if (role_name_compare(&names[middle], &name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    memmove(names + low + 1, names + low, (count - low) * sizeof(*names));
    names[low] = name;
}

struct bytes roles_put_names(struct writer *out, const struct state_view *view, uint64_t directory,
                             struct role_mask mask)
{
    uint8_t buffer[ROLE_LIST_BYTES_MAX];
    /* The names of common roles are copied here, because moving the cursor overwrites them. */
    struct writer copies = writer_of(buffer, sizeof(buffer));
    struct bytes names[ROLE_SLOTS];
    size_t count = 0;
    struct row row = {.table = TABLE_ROLES};
    struct map_cursor cursor;
    if (mask.words[0] != 0)
        map_seek(&cursor, &view->rows, view_range(view, &row, 0));
    while (mask.words[0] != 0 && view_next(&cursor, &row)) {
        if (!role_mask_has(mask, row.role.slot))
            continue;
        mask.words[0] ^= UINT64_C(1) << row.role.slot;
        names[count++] = bytes_of(copies.at, row.role.name.len);
        put_raw(&copies, row.role.name);
    }
    for (unsigned slot; role_mask_next(&mask, &slot);) {
        struct bytes name = roles_own_name(view, directory, slot);
        if (name.len > 0)
            insert_sorted(names, count++, name);
    }
    const uint8_t *start = out->at;
    for (size_t i = 0; i < count; i++) {
        put_text(out, i > 0 ? " " : "");
        put_raw(out, names[i]);
    }
    return writer_since(out, start);
}

bool roles_of_user(const struct state_view *view, const struct user_row *user, struct writer *names)
{
    struct profile_row profile = directory_profile(view, user->directory);
    if (profile.has_roles == 0)
        return false;
    struct role_mask held =
        roles_held((user->flags & PERSON_INACTIVE) == 0,
                   role_masks_get(view, user->directory, ref_of(ITEM_USER, user->id)),
                   roles_default_mask(view, profile.default_role));
    (void)roles_put_names(names, view, user->directory, held);
    return true;
}

struct bytes roles_of_mapping(const struct state_view *view, uint64_t directory, uint64_t id)
{
    struct row row = ROW(TABLE_MAPPINGS, mapping, directory, .group = id);
    (void)view_get(view, &row);
    return row.mapping.roles;
}

/* Adds the roles of the mappings at and above a group to `mask`. Returns false if it gave up. */
static bool search_upwards(const struct state_view *view, uint64_t directory, uint64_t id,
                           struct role_mask *mask)
{
    uint64_t groups[SEARCHED_LINKS_MAX + 1] = {id};
    unsigned count = 1, links = 0;
    for (unsigned i = 0; i < count; i++) {
        struct bytes names = roles_of_mapping(view, directory, groups[i]);
        *mask = role_mask_or(*mask, roles_mask(view, directory, names));
        uint64_t ref = ref_of(ITEM_GROUP, groups[i]), parent = 0;
        while ((parent = links_parents_next(view, directory, ref, parent)) != 0) {
            if (++links > SEARCHED_LINKS_MAX)
                return false;
            unsigned known = 0;
            while (known < count && groups[known] != parent)
                known++;
            if (known == count)
                groups[count++] = parent;
        }
    }
    return true;
}

bool roles_of_group(const struct state_view *view, uint64_t directory, uint64_t id,
                    struct role_mask *ret_mask)
{
    struct row mapping = row_of_directory(TABLE_MAPPINGS, directory);
    bool is_complete = true;
    *ret_mask = role_masks_get(view, directory, ref_of(ITEM_GROUP, id));
    if (directory_profile(view, directory).never_live != 0 && view_find_from(view, &mapping, 1))
        is_complete = search_upwards(view, directory, id, ret_mask);
    return !is_complete || role_mask_any(*ret_mask);
}

struct bytes roles_rules(const struct state_view *view, uint64_t directory)
{
    struct row row = ROW(TABLE_RULES, rules, .directory = directory);
    (void)view_get(view, &row);
    return row.rules.list;
}

struct role_mask roles_mask_of_rules(const struct state_view *view, const struct user_row *user)
{
    static uint8_t buffer[RULES_BYTES_MAX];
    struct bytes list = rule_index_match(view, user, buffer);
    struct role_mask mask = ROLE_MASK_NONE;
    for (struct role_rule rule; rule_list_next(&list, &rule);)
        mask = role_mask_or(mask, roles_mask(view, user->directory, rule.roles));
    return mask;
}

struct bytes roles_directory_of(const struct users_command *command)
{
    const struct admin_object *wanted = &command->admin.wanted;
    if (command->kind != USERS_ADMIN)
        return (struct bytes){0};
    bool sets_roles =
        wanted->type == ADMIN_MAPPING || wanted->type == ADMIN_RULE ||
        command->admin.verb == ADMIN_LOAD || command->admin.verb == ADMIN_RELEASE ||
        (wanted->type == ADMIN_DIRECTORY && (admin_has(wanted, ADMIN_DIRECTORY_default_role) ||
                                             admin_has(wanted, ADMIN_DIRECTORY_rehearses)));
    return sets_roles ? users_directory_of(command) : (struct bytes){0};
}

/* --- the invariant ---------------------------------------------------------------------------- */

/* Adds roles to a user or group. `made` has the role masks computed so far, and `open` those that
 * must still be propagated to members. */
static void hand_on(struct state_view *made, struct state_view *open, uint64_t directory,
                    uint64_t ref, struct role_mask more)
{
    struct role_mask old = role_masks_get(made, directory, ref), now = role_mask_or(old, more);
    if (role_mask_equal(old, now))
        return;
    role_masks_put(made, directory, ref, now);
    role_masks_put(open, directory, ref, now);
}

static void check_directory(const struct state_view *view, const struct directory_row *directory)
{
    uint64_t number = directory->number, count = 0;
    struct profile_row profile = directory_profile(view, number);
    struct state_view made = {0}, open = {0};
    struct row row = row_of_directory(TABLE_MAPPINGS, number);
    struct map_cursor cursor;
    assert(directory->grants == profile.has_roles);
    assert(profile.never_live == 0 || directory->grants == 0);
    assert(directory->default_mask ==
           directory->grants * roles_default_mask(view, profile.default_role));
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 1)); view_next(&cursor, &row);) {
        assert(directory->grants != profile.never_live &&
               links_group_exists(view, number, row.mapping.group));
        if (directory->grants != 0)
            hand_on(&made, &open, number, ref_of(ITEM_GROUP, row.mapping.group),
                    roles_mask(view, number, row.mapping.roles));
    }
    bool has_rules = roles_rules(view, number).len > 0;
    assert(!has_rules || directory->grants != profile.never_live);
    row = row_of_directory(TABLE_USERS, number);
    map_seek(&cursor, &view->rows, view_range(view, &row, 1));
    while (has_rules && directory->grants != 0 && view_next(&cursor, &row))
        hand_on(&made, &open, number, ref_of(ITEM_USER, row.user.id),
                roles_mask_of_rules(view, &row.user));
    while (view_first_row(&open, (struct map_range){0, 1}, &cursor, &row)) {
        (void)view_delete(&open, &row);
        for (uint64_t ref = 0;
             (ref = links_members_next(view, number, row.role_mask.ref, ref)) != 0;)
            hand_on(&made, &open, number, ref, MASK_GET(row.role_mask.mask));
    }
    row = row_of_directory(TABLE_MASKS, number);
    map_seek(&cursor, &view->rows, view_range(view, &row, 1));
    for (; view_next(&cursor, &row); count++)
        assert(role_mask_equal(MASK_GET(row.role_mask.mask),
                               role_masks_get(&made, number, row.role_mask.ref)));
    assert(count == made.rows.count);
    view_unpin(&made);
    view_unpin(&open);
}

void roles_check(const struct state_view *view)
{
    struct row row = {.table = TABLE_DIRECTORIES};
    struct map_cursor cursor;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 0)); view_next(&cursor, &row);)
        check_directory(view, &row.directory);
}
