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

/* Returns the hash of the stored group's last externalId, or 0 if the next one is a first. */
static uint64_t last_key(const struct state_view *view, const struct mapping_row *mapping)
{
    struct row row = ROW(TABLE_GROUPS, group, mapping->directory, .id = mapping->group);
    if (!view_get(view, &row) || row.group.mark != 0)
        return 0;
    struct bytes document = row.group.document;
    return person_key(document).len > 0 ? person_key_hash(document) : mapping->removed_key;
}

void replaced_follow_key(struct applying *entry, const struct group_row *now)
{
    struct state_view *view = entry->view;
    struct row row = ROW(TABLE_MAPPINGS, mapping, now->directory, .group = now->id);
    if (view->counters.format < FORMAT_GROUP_KEYS || !view_get(view, &row))
        return;
    uint64_t last = last_key(view, &row.mapping), round = current_round(view, now->directory);
    bool has_key = person_key(now->document).len > 0;
    bool is_replaced = has_key && last != 0 && last != person_key_hash(now->document) &&
                       directory_profile(view, now->directory).rehearses == 0;
    row.mapping.removed_key = has_key ? 0 : last;
    if (is_replaced)
        row.mapping.replaced_round = round != 0 ? round : entry->nonce >> 32 | 1;
    view_put(view, &row);
    if (is_replaced && round == 0)
        store(view, now->directory,
              (struct warning_replacement){.round = row.mapping.replaced_round});
}

void replaced_release(struct state_view *view, uint64_t directory, uint64_t group)
{
    struct row row = ROW(TABLE_MAPPINGS, mapping, directory, .group = group);
    if (!view_get(view, &row) || row.mapping.removed_key == 0)
        return;
    row.mapping.removed_key = 0;
    view_store(view, &row);
}

bool replaced_is_marked(const struct state_view *view, const struct mapping_row *mapping)
{
    return mapping->replaced_round != 0 &&
           mapping->replaced_round == current_round(view, mapping->directory);
}

/* Writes the roles of the groups under `key` in INDEX_REPLACED, as far as the warning has room. */
static struct bytes put_roles(struct writer *out, const struct state_view *view, uint64_t directory,
                              struct writer key)
{
    struct role_mask mask = ROLE_MASK_NONE;
    uint64_t group = view_index_next(view, key, 0);
    for (unsigned count = 0; group != 0 && count < REPLACED_GROUPS_READ; count++) {
        struct bytes given = roles_of_mapping(view, directory, group);
        mask = role_mask_or(mask, roles_mask(view, directory, given));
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
