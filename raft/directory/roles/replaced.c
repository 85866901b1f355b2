#include "raft/directory/roles/replaced.h"

#include "raft/directory/protocol/key.h"
#include "raft/directory/protocol/mapping.h"
#include "raft/directory/roles/roles.h"
#include "raft/directory/roles/roles_private.h"
#include "raft/directory/store/person.h"

static uint64_t current_round(const struct state_view *view, uint64_t directory)
{
    return warning_replacement_get(directory_profile(view, directory).replacement).round;
}

static void store(struct state_view *view, uint64_t directory, struct warning_replacement now)
{
    uint8_t buffer[WARNING_REPLACEMENT_BYTES_MAX];
    struct bytes packed = warning_replacement_pack(now, buffer);
    struct profile_row profile = directory_profile(view, directory);
    if (bytes_equal(profile.replacement, packed))
        return;
    profile.replacement = packed;
    view_store(view, &(struct row){TABLE_PROFILES, .profile = profile});
}

/* Returns the current round, and begins one if there is none. This invalidates borrowed bytes. */
static uint64_t begin_round(struct applying *entry, uint64_t directory)
{
    if (current_round(entry->view, directory) == 0)
        store(entry->view, directory,
              (struct warning_replacement){.round = entry->nonce >> 32 | 1});
    return current_round(entry->view, directory);
}

/* --- holds ------------------------------------------------------------------------------------ */

static bool gives_roles(const struct state_view *view, const struct group_row *group)
{
    struct role_mask mask;
    return roles_of_group(view, group->directory, group->id, &mask);
}

static bool has_current_hold(const struct state_view *view, const struct group_row *group)
{
    return group->held_round != 0 && group->held_round == current_round(view, group->directory);
}

static void set_hold(struct state_view *view, uint64_t directory, uint64_t group, uint64_t round)
{
    struct row row = ROW(TABLE_GROUPS, group, directory, .id = group);
    if (!view_get(view, &row) || row.group.held_round == round)
        return;
    row.group.held_round = round;
    view_put(view, &row);
}

bool replaced_protects(const struct state_view *view, const struct group_row *group)
{
    return view->counters.format >= FORMAT_DEFAULTS && group->mark == 0 && gives_roles(view, group);
}

void replaced_hold(struct applying *entry, uint64_t group)
{
    uint64_t directory = entry->directory.number, round = begin_round(entry, directory);
    struct row row = ROW(TABLE_MAPPINGS, mapping, directory, .group = group);
    if (view_get(entry->view, &row) && row.mapping.replaced_round != 0) {
        row.mapping.replaced_round = 0;
        view_put(entry->view, &row);
    }
    set_hold(entry->view, directory, group, round);
}

bool replaced_is_held(const struct state_view *view, const struct group_row *group)
{
    return has_current_hold(view, group) && gives_roles(view, group);
}

/* Ends the holds of the groups under `key` in INDEX_REPLACED that give no roles any more. It looks
 * only at the first of them. The others follow with later entries, and refuse nothing meanwhile. */
static void end_idle_holds(struct state_view *view, uint64_t directory, struct writer key)
{
    uint64_t id = view_index_next(view, key, 0);
    for (unsigned count = 0; id != 0 && count < REPLACED_HOLDS_READ; count++) {
        struct row row = ROW(TABLE_GROUPS, group, directory, .id = id);
        if (view_get(view, &row) && has_current_hold(view, &row.group) &&
            !gives_roles(view, &row.group))
            set_hold(view, directory, id, 0);
        id = view_index_next(view, key, id);
    }
}

/* --- keys and marks --------------------------------------------------------------------------- */

/* Returns the hash of the stored group's last externalId, or 0 if the next one is a first. */
static uint64_t last_key(const struct state_view *view, const struct mapping_row *mapping)
{
    struct row row = ROW(TABLE_GROUPS, group, mapping->directory, .id = mapping->group);
    if (!view_get(view, &row) || row.group.mark != 0)
        return 0;
    struct bytes document = row.group.document;
    return person_key(document).len > 0 ? person_key_hash(document) : mapping->removed_key;
}

bool replaced_changes_key(const struct state_view *view, const struct group_row *group,
                          struct bytes document)
{
    struct bytes old = person_key(group->document), key = person_key(document);
    struct row row = ROW(TABLE_MAPPINGS, mapping, group->directory, .group = group->id);
    if (key.len == 0)
        return false;
    if (old.len > 0)
        return !bytes_equal(key, old);
    return view_get(view, &row) && row.mapping.removed_key != 0 &&
           row.mapping.removed_key != person_key_hash(document);
}

void replaced_follow_key(struct applying *entry, const struct group_row *now)
{
    struct state_view *view = entry->view;
    struct row row = ROW(TABLE_MAPPINGS, mapping, now->directory, .group = now->id);
    if (view->counters.format < FORMAT_GROUP_KEYS || !view_get(view, &row))
        return;
    uint64_t last = last_key(view, &row.mapping);
    bool has_key = person_key(now->document).len > 0;
    bool is_replaced = has_key && last != 0 && last != person_key_hash(now->document) &&
                       directory_profile(view, now->directory).rehearses == 0;
    if (is_replaced && !has_current_hold(view, now)) {
        uint64_t round = begin_round(entry, now->directory);
        (void)view_get(view, &row); /* begin_round has invalidated its roles. */
        row.mapping.replaced_round = round;
    }
    row.mapping.removed_key = has_key ? 0 : last;
    view_put(view, &row);
}

void replaced_release(struct state_view *view, uint64_t directory, uint64_t group)
{
    struct row row = ROW(TABLE_MAPPINGS, mapping, directory, .group = group);
    set_hold(view, directory, group, 0);
    if (!view_get(view, &row) || row.mapping.removed_key == 0)
        return;
    row.mapping.removed_key = 0;
    view_store(view, &row);
}

bool replaced_is_marked(const struct state_view *view, const struct mapping_row *mapping)
{
    struct row row = ROW(TABLE_GROUPS, group, mapping->directory, .id = mapping->group);
    if (view_get(view, &row) && has_current_hold(view, &row.group))
        return true;
    return mapping->replaced_round != 0 &&
           mapping->replaced_round == current_round(view, mapping->directory);
}

/* --- the warning ------------------------------------------------------------------------------ */

/* Returns all roles that a held group gives, or those of a marked mapping. */
static struct role_mask roles_at_stake(const struct state_view *view, uint64_t directory,
                                       uint64_t group)
{
    struct row row = ROW(TABLE_GROUPS, group, directory, .id = group);
    struct role_mask mask;
    if (view_get(view, &row) && has_current_hold(view, &row.group) &&
        roles_of_group(view, directory, group, &mask))
        return mask;
    return roles_mask(view, directory, roles_of_mapping(view, directory, group));
}

/* Writes the roles of the groups under `key` in INDEX_REPLACED, as far as the warning has room. */
static struct bytes put_roles(struct writer *out, const struct state_view *view, uint64_t directory,
                              struct writer key)
{
    struct role_mask mask = ROLE_MASK_NONE;
    uint64_t group = view_index_next(view, key, 0);
    for (unsigned count = 0; group != 0 && count < REPLACED_GROUPS_READ; count++) {
        mask = role_mask_or(mask, roles_at_stake(view, directory, group));
        group = view_index_next(view, key, group);
    }
    struct bytes roles = roles_put_names(out, view, directory, mask);
    if (roles.len <= WARNING_REPLACED_ROLES_BYTES)
        return roles;
    for (roles.len = WARNING_REPLACED_ROLES_BYTES; roles.at[roles.len] != ' ';)
        roles.len--;
    return roles;
}

struct warning_values replaced_settle(struct state_view *view, uint64_t directory)
{
    static uint8_t roles[ROLE_HELD_BYTES_MAX];
    uint8_t buffer[MAP_KEY_MAX];
    struct writer out = writer_of(roles, sizeof(roles));
    struct writer key = view_index_key(buffer, INDEX_REPLACED, directory);
    struct warning_replacement now = {.round = current_round(view, directory)};
    key_put_number(&key, now.round);
    end_idle_holds(view, directory, key);
    struct map_range marked = map_prefix(&view->indexes, writer_bytes(&key));
    struct row first = ROW(TABLE_GROUPS, group, directory, .id = view_index_next(view, key, 0));
    if (!view_get(view, &first)) {
        store(view, directory, (struct warning_replacement){0});
        return (struct warning_values){0};
    }
    now.roles = put_roles(&out, view, directory, key);
    now.group_name = mapping_show(first.group.document, "displayName", WARNING_GROUP_NAME_BYTES);
    store(view, directory, now);
    return (struct warning_values){.group = first.group.id, .groups = marked.end - marked.first};
}
