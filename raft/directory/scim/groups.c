/*
 * Deletes groups. A deleted group leaves the rows of its departures (ended memberships) behind.
 * Before FORMAT_BOUNDS it also leaves its memberships. Readers (store/links.h) ignore these rows,
 * and a row in TABLE_DEAD_GROUPS tells a later sweep to delete them.
 */
#include "raft/directory/roles/waiting.h"
#include "raft/directory/scim/matching.h"
#include "raft/directory/scim/scim_private.h"
#include "raft/directory/store/links.h"

/* Finds a membership or departure that the deleted group has left behind. */
static bool find_remains(const struct state_view *view, struct dead_group_row dead,
                         struct map_cursor *cursor, struct row *ret_row)
{
    struct row member = ROW(TABLE_MEMBERS, member, dead.directory, .group = dead.id);
    struct row departure = ROW(TABLE_DEPARTURES, departure, dead.directory, .group = dead.id);
    return view_first_row(view, view_range(view, &member, 2), cursor, ret_row) ||
           view_first_row(view, view_range(view, &departure, 2), cursor, ret_row);
}

struct users_answer groups_delete(struct applying *entry, const struct group_row *group)
{
    struct state_view *view = entry->view;
    struct dead_group_row dead = {entry->directory.number, group->id};
    if (matching_has_evidence(view, dead.directory))
        waiting_begin(entry, group);
    if (view->counters.format < FORMAT_BOUNDS)
        entry->directory.bytes -=
            MEMBERSHIP_BYTES * links_count_members(view, dead.directory, dead.id);
    struct map_cursor cursor;
    struct row row;
    if (find_remains(view, dead, &cursor, &row))
        view_put(view, &(struct row){.table = TABLE_DEAD_GROUPS, .dead_group = dead});
    members_delete(entry, ref_of(ITEM_GROUP, dead.id));
    return ANSWER(USERS_SCIM_DONE, scim_done, ref_of(ITEM_GROUP, dead.id), .etag = view->index);
}

void groups_sweep(struct state_view *view, uint32_t most)
{
    struct map_cursor cursor;
    for (struct row dead = {.table = TABLE_DEAD_GROUPS}, row;
         most > 0 && view_first_row(view, view_range(view, &dead, 0), &cursor, &dead); most--)
        (void)view_delete(view, find_remains(view, dead.dead_group, &cursor, &row) ? &row : &dead);
}

bool groups_count_dead(const struct state_view *view, uint64_t directory, uint64_t *ret_members)
{
    struct row row = ROW(TABLE_DEAD_GROUPS, dead_group, .directory = directory);
    struct map_cursor cursor;
    uint64_t members = 0;
    map_seek(&cursor, &view->rows, view_range(view, &row, 1));
    while (view_next(&cursor, &row)) {
        if (links_group_exists(view, directory, row.dead_group.id))
            return false;
        members += links_count_members(view, directory, row.dead_group.id);
    }
    *ret_members = members;
    return true;
}

void groups_check(const struct state_view *view, const struct row *row)
{
    if (row->table != TABLE_MEMBERS && row->table != TABLE_DEPARTURES)
        return;
    /* A departure_row begins with the same fields as a member_row, so this reads either. */
    struct member_row link = row->member;
    if (view_get(view, &ROW(TABLE_GARBAGE, garbage, link.directory)) ||
        view_get(view, &ROW(TABLE_DEAD_GROUPS, dead_group, link.directory, link.group)))
        return;
    struct row group = ROW(TABLE_GROUPS, group, link.directory, .id = link.group);
    bool is_alive = view_get(view, &group);
    assert(is_alive && group.group.version >= link.version);
    bool is_member = links_has(view, link.directory, ref_of(ITEM_GROUP, link.group), link.member);
    assert(row->table == TABLE_MEMBERS ? links_exists(view, link.directory, link.member)
                                       : !is_member);
}
