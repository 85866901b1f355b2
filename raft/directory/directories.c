/*
 * Directories. The keys of a directory's rows begin with its number, which is never given again.
 * So removing a directory only deletes its own row and its tokens, and the rest is swept later.
 */
#include "raft/directory/scim/links.h"
#include "raft/directory/state_private.h"

void directory_put(struct state_view *view, const struct directory_row *directory)
{
    view_put(view, &(struct row){.table = TABLE_DIRECTORIES, .directory = *directory});
}

struct directory_info directory_describe(const struct state_view *view,
                                         const struct directory_row *directory)
{
    return (struct directory_info){
        .name = directory->name,
        .users = search_count(view, directory->number),
        .groups = links_count_groups(view, directory->number),
        .bytes = directory->bytes,
        .quota_bytes = directory->quota_bytes,
        .created_ms = directory->created_ms,
        .modified_ms = directory->modified_ms,
    };
}

static struct map_range all_of(const struct state_view *view, enum table table)
{
    return view_range(view, &(struct row){.table = table}, 0);
}

uint64_t directory_count(const struct state_view *view)
{
    return view_count(view, TABLE_DIRECTORIES);
}

uint64_t directory_count_users(const struct state_view *view)
{
    uint64_t count = view_count(view, TABLE_USERS);
    struct map_cursor cursor;
    map_seek(&cursor, &view->rows, all_of(view, TABLE_GARBAGE));
    for (struct row row; view_next(&cursor, &row);)
        count -= search_count(view, row.garbage.directory);
    return count;
}

bool directory_has_garbage(const struct state_view *view)
{
    return view_count(view, TABLE_GARBAGE) > 0 || view_count(view, TABLE_DEAD_GROUPS) > 0;
}

static void put_info(struct writer *out, const struct state_view *view, const struct row *row)
{
    put_directory_info(out, directory_describe(view, &row->directory));
}

uint32_t directory_list(const struct state_view *view, struct bytes after, uint32_t limit,
                        struct writer *out, bool *ret_last)
{
    return view_list(view, &ROW(TABLE_DIRECTORIES, directory, .name = after), limit, put_info, out,
                     ret_last);
}

/* --- commands --------------------------------------------------------------------------------- */

static struct users_answer store(struct state_view *view, const struct directory_row *directory)
{
    directory_put(view, directory);
    return ANSWER(USERS_DIRECTORY, directory, directory_describe(view, directory));
}

struct users_answer directory_add(struct applying *entry)
{
    struct state_view *view = entry->view;
    const struct users_add_directory *add = &entry->command->add_directory;
    struct directory_row directory;
    if (directory_find(view, add->name, &directory))
        return ANSWER(USERS_DIRECTORY_EXISTS, directory_exists, directory.created_ms);
    struct row predecessor = ROW(TABLE_REMOVED, removed, .name = add->name);
    if (view_get(view, &predecessor))
        (void)view_delete(view, &predecessor);
    directory = (struct directory_row){
        .name = add->name,
        .number = ++view->counters.directories,
        .created = view->index,
        .created_ms = entry->time_ms,
        .modified_ms = entry->time_ms,
        .quota_bytes = add->quota_bytes,
        .last_id = predecessor.removed.last_id,
        .last_group = predecessor.removed.last_group,
        .changed = view->index,
        .floor = view->index,
    };
    return store(view, &directory);
}

struct users_answer directory_set_quota(struct applying *entry)
{
    const struct users_set_quota *set = &entry->command->set_quota;
    struct directory_row other, *directory = &other;
    if (bytes_equal(set->name, entry->directory.name))
        directory = &entry->directory;
    else if (!directory_find(entry->view, set->name, &other))
        return ANSWER(USERS_NOT_FOUND, not_found, 0);
    if (directory->quota_bytes != set->quota_bytes)
        directory->modified_ms = entry->time_ms;
    directory->quota_bytes = set->quota_bytes;
    return store(entry->view, directory);
}

struct users_answer directory_remove(struct applying *entry)
{
    struct state_view *view = entry->view;
    struct bytes name = entry->command->remove_directory.name;
    struct row row = {.table = TABLE_DIRECTORIES};
    if (!directory_find(view, name, &row.directory))
        return ANSWER(USERS_NOT_FOUND, not_found, 0);
    tokens_revoke_bound(view, name);
    (void)view_delete(view, &row);
    view_put(view, &ROW(TABLE_REMOVED, removed, name, row.directory.last_id, view->index,
                        row.directory.last_group));
    view_put(view, &ROW(TABLE_GARBAGE, garbage, row.directory.number));
    view_put(view, &ROW(TABLE_REMOVALS, removal, view->index, name, view->counters.time_ms));
    retention_expire_table(entry->state, &entry->directory, TABLE_REMOVALS, STATE_EXPIRE_AT_ONCE,
                           0);
    return ANSWER(USERS_DELETED, deleted, 0);
}

/* Returns the rows that this one counts as in a SWEEP. A document may have many index rows. */
static uint32_t weight_of(const struct state_view *view, const struct row *row)
{
    size_t bytes = row->table == TABLE_USERS    ? row->user.document.len
                   : row->table == TABLE_GROUPS ? row->group.document.len
                                                : 0;
    bool weighs = view->counters.format >= STATE_FORMAT_BOUNDS;
    return 1 + (weighs ? (uint32_t)(bytes / STATE_SWEEP_ROW_BYTES) : 0);
}

/* Deletes rows of a removed directory until they count as `most`, and returns their count. */
static uint32_t sweep(struct state_view *view, struct garbage_row garbage, uint32_t most)
{
    uint32_t count = 0;
    for (unsigned table = 1; table < FSM_TABLES_MAX; table++) {
        if (!table_is_per_directory(table))
            continue;
        /* The rows of these tables begin with the number, as a struct garbage_row does. */
        struct row row = {.table = (enum table)table, .garbage = garbage};
        struct map_range range = view_range(view, &row, 1);
        struct map_cursor cursor;
        for (; count < most && view_first_row(view, range, &cursor, &row); range.end--) {
            count += weight_of(view, &row);
            (void)view_delete(view, &row);
        }
    }
    return count < most ? count : most;
}

struct users_answer directory_sweep(struct applying *entry)
{
    struct state_view *view = entry->view;
    uint32_t asked = entry->command->sweep.rows;
    uint32_t left = asked < STATE_SWEEP_ROWS_MAX ? asked : STATE_SWEEP_ROWS_MAX;
    struct map_cursor cursor;
    struct row row;
    left -= stages_sweep(view, left);
    while (left > 0 && view_first_row(view, all_of(view, TABLE_GARBAGE), &cursor, &row)) {
        left -= sweep(view, row.garbage, left);
        if (left > 0)
            left -= view_delete(view, &row);
    }
    groups_sweep(view, left);
    return ANSWER(USERS_DELETED, deleted, 0);
}
