/*
 * Keeps the role mapping of a deleted group, in case the group is created again (waiting.h). These
 * waiting mappings are included in backups. If a directory is loaded into another cluster, they
 * lose the roles that do not exist there.
 */
#include "raft/directory/roles/waiting.h"

#include "raft/directory/protocol/key.h"
#include "raft/directory/protocol/mapping.h"
#include "raft/directory/roles/roles_private.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/valid.h"
#include "raft/directory/store/value_index.h"

struct admin_object waiting_describe(const struct row *row)
{
    struct admin_object object = row_to_object(ADMIN_MAPPING, row);
    object.mapping.expires_ms = row->waiting.time_ms + MAPPINGS_WAIT_MS;
    return object;
}

bool waiting_row_valid(const struct row *row)
{
    const struct waiting_row *waiting = &row->waiting;
    struct admin_object object = waiting_describe(row);
    return valid_id(waiting->group) && waiting->time_ms != 0 && waiting->roles.len > 0 &&
           admin_values_valid(&object, 0) && mapping_text_valid(waiting->group_name) &&
           mapping_text_valid(waiting->group_key);
}

void waiting_begin(struct applying *entry, const struct group_row *group)
{
    struct state_view *view = entry->view;
    struct admin_mapping shown = {.roles = roles_of_mapping(view, group->directory, group->id)};
    if (shown.roles.len == 0 || person_key(group->document).len == 0 ||
        person_key_is_name(group->document))
        return;
    mapping_name_group(&shown, group->document, view->counters.format);
    view_put(view, &ROW(TABLE_WAITING, waiting, group->directory, group->id,
                        larger(entry->time_ms, 1), person_key_hash(group->document), shown.roles,
                        shown.group_name, shown.group_key));
    retention_expire_table(entry->state, &entry->directory, TABLE_WAITING, 1, 0);
}

static bool has_several(const struct state_view *view, struct writer key)
{
    struct map_range range = map_prefix(&view->indexes, writer_bytes(&key));
    return range.end - range.first > 1;
}

static bool find_for(const struct applying *entry, const struct group_row *group, struct row *row)
{
    uint8_t buffers[2][MAP_KEY_MAX];
    const struct state_view *view = entry->view;
    struct writer key = view_index_key(buffers[0], INDEX_WAITING_KEYS, group->directory);
    key_put_number(&key, person_key_hash(group->document));
    struct bytes text =
        value_of_row(&(struct row){TABLE_GROUPS, .group = *group}, VALUE_GROUP_EXTERNAL_ID);
    bool is_shared =
        has_several(view, key) ||
        has_several(view, value_key(buffers[1], group->directory, VALUE_GROUP_EXTERNAL_ID, text));
    struct bytes name = mapping_show(group->document, "displayName", MAPPING_NAME_BYTES_MAX);
    *row = row_of_directory(TABLE_WAITING, group->directory);
    while ((row->waiting.group = view_index_next(view, key, row->waiting.group)) != 0)
        if (view_get(view, row) && entry->time_ms < row->waiting.time_ms + MAPPINGS_WAIT_MS &&
            (!is_shared || bytes_equal(name, row->waiting.group_name)))
            return true;
    return false;
}

void waiting_return(struct applying *entry, const struct group_row *group)
{
    struct state_view *view = entry->view;
    struct row row, mapping = ROW(TABLE_MAPPINGS, mapping, group->directory, .group = group->id);
    struct map_range all = view_range(view, &mapping, 1);
    if (all.end - all.first >= MAPPINGS_MAX || !find_for(entry, group, &row))
        return;
    if (!view_get(view, &mapping)) {
        mapping.mapping.roles = row.waiting.roles;
        view_add(view, &mapping);
        /* Adding a row invalidates borrowed bytes, so the mapping is read again. */
        (void)view_get(view, &mapping);
        struct admin_object after = row_to_object(ADMIN_MAPPING, &mapping);
        mapping_name_group(&after.mapping, group->document, view->counters.format);
        audit_add(entry,
                  (struct audit_act){"mapping", "created", entry->directory.name, .after = &after});
        struct row profile = {TABLE_PROFILES, .profile = directory_profile(view, group->directory)};
        profile.profile.has_roles = profile.profile.never_live == 0;
        view_store(view, &profile);
        entry->state->pending.returned = group->id;
    }
    (void)view_delete(view, &row);
}

void waiting_strip(struct state_view *view, struct row row)
{
    uint8_t buffer[ROLE_LIST_BYTES_MAX];
    struct writer names = writer_of(buffer, sizeof(buffer));
    size_t old_bytes = row.waiting.roles.len;
    row.waiting.roles = roles_put_names(&names, view, row.waiting.directory,
                                        roles_mask(view, row.waiting.directory, row.waiting.roles));
    if (row.waiting.roles.len == 0)
        (void)view_delete(view, &row);
    else if (row.waiting.roles.len < old_bytes)
        view_put(view, &row);
}

void waiting_delete(struct applying *entry, const struct row *row)
{
    struct admin_object before = waiting_describe(row);
    audit_add(entry, (struct audit_act){"mapping", "deleted", entry->directory.name, &before,
                                        .more = ADMIN_BIT(ADMIN_MAPPING_expires_ms)});
    (void)view_delete(entry->view, row);
}
