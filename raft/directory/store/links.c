#include "raft/directory/store/links.h"

#include "raft/directory/protocol/key.h"
#include "raft/directory/store/store_private.h"

bool links_group_exists(const struct state_view *view, uint64_t directory, uint64_t id)
{
    return view_get(view, &ROW(TABLE_GROUPS, group, .directory = directory, .id = id));
}

bool links_exists(const struct state_view *view, uint64_t directory, uint64_t ref)
{
    if (ref_type(ref) == ITEM_GROUP)
        return links_group_exists(view, directory, ref_id(ref));
    return view_get(view, &ROW(TABLE_USERS, user, .directory = directory, .id = ref_id(ref)));
}

uint64_t links_count_groups(const struct state_view *view, uint64_t directory)
{
    struct map_range range = view_range(view, &ROW(TABLE_GROUPS, group, .directory = directory), 1);
    return range.end - range.first;
}

uint64_t links_count_members(const struct state_view *view, uint64_t directory, uint64_t id)
{
    struct map_range range =
        view_range(view, &ROW(TABLE_MEMBERS, member, .directory = directory, .group = id), 2);
    return range.end - range.first;
}

struct map_range links_ranks(const struct state_view *view, uint64_t directory, uint64_t member)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_MEMBERSHIPS, directory);
    key_put_number(&key, member);
    return map_prefix(&view->indexes, writer_bytes(&key));
}

uint64_t links_members_next(const struct state_view *view, uint64_t directory, uint64_t group,
                            uint64_t after)
{
    struct row row = ROW(TABLE_MEMBERS, member, directory, ref_id(group), .member = after + 1);
    bool found = ref_type(group) == ITEM_GROUP &&
                 links_group_exists(view, directory, ref_id(group)) &&
                 view_find_from(view, &row, 2);
    return found ? row.member.member : 0;
}

uint64_t links_parents_next(const struct state_view *view, uint64_t directory, uint64_t member,
                            uint64_t after)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_MEMBERSHIPS, directory);
    key_put_number(&key, member);
    return view_index_next(view, key, after);
}

uint64_t links_subgroups_next(const struct state_view *view, uint64_t directory, uint64_t id,
                              uint64_t after)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_SUBGROUPS, directory);
    key_put_number(&key, id);
    return view_index_next(view, key, after);
}

uint64_t links_count_subgroups(const struct state_view *view, uint64_t directory, uint64_t id)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_SUBGROUPS, directory);
    key_put_number(&key, id);
    struct map_range range = map_prefix(&view->indexes, writer_bytes(&key));
    return range.end - range.first;
}

uint64_t links_groups_next(const struct state_view *view, uint64_t directory, uint64_t member,
                           uint64_t after)
{
    for (uint64_t id = ref_id(after); (id = links_parents_next(view, directory, member, id)) != 0;)
        if (links_group_exists(view, directory, id))
            return ref_of(ITEM_GROUP, id);
    return 0;
}

bool links_has(const struct state_view *view, uint64_t directory, uint64_t resource, uint64_t ref)
{
    bool is_group = ref_type(resource) == ITEM_GROUP;
    if (ref == 0)
        return (is_group ? links_members_next : links_groups_next)(view, directory, resource, 0) !=
               0;
    uint64_t group = is_group ? resource : ref, member = is_group ? ref : resource;
    return ref_type(group) == ITEM_GROUP &&
           view_get(view, &ROW(TABLE_MEMBERS, member, .directory = directory,
                               .group = ref_id(group), .member = member)) &&
           links_group_exists(view, directory, ref_id(group));
}

/* The most rows of each table that links_may_have_left reads. */
#define HISTORY_ROWS_MAX 64u

/* Returns true if a group may have been deleted since the user last changed. Any group counts,
 * because a tombstone does not list the group's members. */
static bool may_have_deleted_group(const struct state_view *view, const struct user_row *user)
{
    struct row row = ROW(TABLE_TOMBSTONES, tombstone, user->directory, .version = user->version);
    struct map_cursor cursor;
    map_seek(&cursor, &view->rows, view_range_after(view, &row, 1));
    for (unsigned rows = 1; view_next(&cursor, &row); rows++)
        if (row.tombstone.type == ITEM_GROUP || rows == HISTORY_ROWS_MAX)
            return true;
    return false;
}

static bool may_have_departed(const struct state_view *view, const struct user_row *user)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer versions = view_index_key(buffer, INDEX_DEPARTURES, user->directory);
    unsigned rows = 0;
    for (uint64_t version = user->version;
         (version = view_index_next(view, versions, version)) != 0;) {
        struct writer groups = versions;
        key_put_number(&groups, version);
        for (uint64_t group = 0; (group = view_index_next(view, groups, group)) != 0;) {
            struct row row = ROW(TABLE_DEPARTURES, departure, user->directory, .group = group,
                                 .member = ref_of(ITEM_USER, user->id));
            if (++rows == HISTORY_ROWS_MAX ||
                (view_get(view, &row) && row.departure.version == version))
                return true;
        }
    }
    return false;
}

bool links_may_have_left(const struct state_view *view, const struct directory_row *directory,
                         uint64_t id)
{
    struct row row = ROW(TABLE_USERS, user, directory->number, .id = id);
    if (!view_get(view, &row))
        return false;
    bool has_expired =
        directory->floor > row.user.version || directory->departures_floor > row.user.version;
    return has_expired || may_have_deleted_group(view, &row.user) ||
           may_have_departed(view, &row.user);
}
