/*
 * Directories. The keys of a directory's rows begin with its number, which is never given again.
 * So removing a directory only deletes its own row and its tokens, and the rest is swept later.
 */
#include "raft/directory/admin/admin_private.h"
#include "raft/directory/history/history_private.h"
#include "raft/directory/language/key.h"
#include "raft/directory/scim/scim_private.h"
#include "raft/directory/store/links.h"
#include "raft/directory/webhooks/webhooks_private.h"

void directory_put(struct state_view *view, const struct directory_row *directory)
{
    view_put(view, &(struct row){.table = TABLE_DIRECTORIES, .directory = *directory});
}

bool directory_find_customer(const struct state_view *view, struct bytes customer_id,
                             struct directory_row *ret_directory)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_CUSTOMERS, customer_id.len);
    struct bytes number, name;
    put_raw(&key, customer_id);
    if (!map_get(&view->indexes, writer_bytes(&key), &number))
        return false;
    struct reader in = reader_of(number);
    key = view_index_key(buffer, INDEX_DIRECTORIES, key_get_number(&in));
    return map_get(&view->indexes, writer_bytes(&key), &name) &&
           directory_find(view, name, ret_directory);
}

bool directory_is_frozen(const struct state_view *view, bool global, const struct grant *grant)
{
    struct directory_row own;
    if (!global)
        return grant->directory.frozen != 0;
    return grant->token.directory.len > 0 && directory_find(view, grant->token.directory, &own) &&
           own.frozen != 0;
}

struct directory_info directory_describe(const struct state_view *view,
                                         const struct directory_row *directory, bool details)
{
    struct directory_info info = {
        .name = directory->name,
        .users = search_count(view, directory->number),
        .groups = links_count_groups(view, directory->number),
        .bytes = directory->bytes,
        .quota_bytes = directory->quota_bytes,
        .created_ms = directory->created_ms,
        .modified_ms = directory->modified_ms,
    };
    if (details) {
        struct profile_row profile = directory_profile(view, directory->number);
        info.display_name = profile.display_name;
        info.customer_id = profile.customer_id;
        info.request_ms = profile.request_ms;
        info.refusal_ms = profile.refusal_ms;
        info.frozen = directory->frozen != 0;
        info.history_days = directory_history_days(directory);
        info.history_bytes = view_retained_bytes(view, directory->number, TABLE_EVENTS);
    }
    return info;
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
    return view_count(view, TABLE_GARBAGE) > view_count(view, TABLE_LOADS) ||
           view_count(view, TABLE_DEAD_GROUPS) > 0 || view->counters.unscrubbed > 0;
}

static void put_info(struct writer *out, const struct state_view *view, const struct row *row)
{
    put_directory_info(out, directory_describe(view, &row->directory, false));
}

static void put_details(struct writer *out, const struct state_view *view, const struct row *row)
{
    put_directory_info(out, directory_describe(view, &row->directory, true));
}

uint32_t directory_list(const struct state_view *view, struct bytes after, uint32_t limit,
                        bool details, struct writer *out, bool *ret_last)
{
    return view_list(view, &ROW(TABLE_DIRECTORIES, directory, .name = after), limit,
                     details ? put_details : put_info, out, ret_last);
}

/* --- commands --------------------------------------------------------------------------------- */

struct directory_row directory_successor(const struct applying *entry, struct bytes name,
                                         uint64_t number)
{
    const struct state_view *view = entry->view;
    struct row predecessor = ROW(TABLE_REMOVED, removed, .name = name);
    (void)view_get(view, &predecessor);
    return (struct directory_row){
        .name = name,
        .number = number,
        .created = view->index,
        .created_ms = entry->time_ms,
        .modified_ms = entry->time_ms,
        .last_id = predecessor.removed.last_id,
        .last_group = predecessor.removed.last_group,
        .last_event = predecessor.removed.last_event,
        .changed = view->index,
        .floor = view->index,
    };
}

/* Returns true if a text has changed. */
static bool set_profile(struct state_view *view, uint64_t directory,
                        const struct users_configure *wanted)
{
    struct profile_row old = directory_profile(view, directory);
    struct row row = {.table = TABLE_PROFILES, .profile = old};
    if ((wanted->sets & CONFIGURE_DISPLAY_NAME) != 0)
        row.profile.display_name = wanted->display_name;
    if ((wanted->sets & CONFIGURE_CUSTOMER_ID) != 0)
        row.profile.customer_id = wanted->customer_id;
    if (bytes_equal(old.display_name, row.profile.display_name) &&
        bytes_equal(old.customer_id, row.profile.customer_id))
        return false;
    view_put(view, &row);
    return true;
}

struct users_answer directory_configure(struct applying *entry, struct users_configure wanted)
{
    struct state_view *view = entry->view;
    struct directory_row other, *directory = &entry->directory;
    bool creates = (wanted.sets & CONFIGURE_CREATE) != 0, exists = true;
    if (!bytes_equal(wanted.name, directory->name))
        exists = directory_find(view, wanted.name, directory = &other);
    if (creates && exists)
        return ANSWER(USERS_DIRECTORY_EXISTS, directory_exists, directory->created_ms);
    if (!creates && !exists)
        return ANSWER(USERS_NOT_FOUND, not_found, 0);
    struct directory_row holder;
    if (directory_find_customer(view, wanted.customer_id, &holder) &&
        !bytes_equal(holder.name, wanted.name))
        return ANSWER(USERS_CUSTOMER_TAKEN, customer_taken, holder.name);
    if (creates) {
        other = directory_successor(entry, wanted.name, ++view->counters.directories);
        (void)view_delete(view, &ROW(TABLE_REMOVED, removed, .name = wanted.name));
    }
    struct directory_row old = *directory;
    if ((wanted.sets & CONFIGURE_QUOTA) != 0)
        directory->quota_bytes = wanted.quota_bytes;
    if ((wanted.sets & CONFIGURE_HISTORY) != 0)
        directory->history_days = wanted.history_days;
    if ((wanted.sets & CONFIGURE_FROZEN) != 0)
        directory->frozen = wanted.frozen != 0;
    if (set_profile(view, directory->number, &wanted) ||
        old.quota_bytes != directory->quota_bytes || old.history_days != directory->history_days)
        directory->modified_ms = entry->time_ms;
    directory_put(view, directory);
    /* An earlier rollcallctl cannot read details. It sends ADD_DIRECTORY, which sets none. */
    bool details =
        view->counters.format >= STATE_FORMAT_BOUNDS && entry->command->kind != USERS_ADD_DIRECTORY;
    return ANSWER(USERS_DIRECTORY, directory, directory_describe(view, directory, details));
}

struct users_answer directory_remove(struct applying *entry)
{
    struct state_view *view = entry->view;
    struct bytes name = entry->command->remove_directory.name;
    struct row row = {.table = TABLE_DIRECTORIES};
    if (!directory_find(view, name, &row.directory))
        return ANSWER(USERS_NOT_FOUND, not_found, 0);
    tokens_revoke_bound(view, name);
    replies_begin_scrub(entry->state);
    webhooks_forget_answers(view, name);
    (void)view_delete(view, &row);
    struct removal_row removal = {view->index, name, .time_ms = view->counters.time_ms};
    if (view->counters.format >= STATE_FORMAT_BOUNDS)
        removal = (struct removal_row){view->index,
                                       name,
                                       view->counters.time_ms,
                                       events_next_sequence(entry, &row.directory),
                                       entry->time_ms,
                                       entry->nonce,
                                       entry->actor,
                                       directory_profile(view, row.directory.number).customer_id};
    view_put(view, &(struct row){.table = TABLE_REMOVALS, .removal = removal});
    view_put(view, &ROW(TABLE_REMOVED, removed, name, row.directory.last_id, view->index,
                        row.directory.last_group, removal.sequence));
    view_put(view, &ROW(TABLE_GARBAGE, garbage, row.directory.number));
    (void)view_delete(view, &ROW(TABLE_PROFILES, profile, .directory = row.directory.number));
    retention_expire_table(entry->state, &entry->directory, TABLE_REMOVALS, STATE_EXPIRE_AT_ONCE,
                           0);
    return ANSWER(USERS_DONE, done, 0);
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
        struct row row = row_of_directory((enum table)table, garbage.directory);
        struct map_range range = view_range(view, &row, 1);
        struct map_cursor cursor;
        for (; count < most && view_first_row(view, range, &cursor, &row); range.end--) {
            count += weight_of(view, &row);
            (void)view_delete(view, &row);
        }
    }
    return count < most ? count : most;
}

/* Ends the loads (directory_load.c) that have got no rows for STATE_STAGE_MS. */
static void expire_loads(struct state_view *view)
{
    struct map_range range = all_of(view, TABLE_LOADS);
    struct map_cursor cursor;
    for (struct row row; view_first_row(view, range, &cursor, &row);) {
        if (view->counters.time_ms - row.load.time_ms < STATE_STAGE_MS)
            range.first++;
        else
            range.end -= view_delete(view, &row);
    }
}

struct users_answer directory_sweep(struct applying *entry)
{
    struct state_view *view = entry->view;
    uint32_t asked = entry->command->sweep.rows;
    uint32_t left = asked < STATE_SWEEP_ROWS_MAX ? asked : STATE_SWEEP_ROWS_MAX;
    struct map_cursor cursor;
    struct row row;
    left -= stages_sweep(view, left);
    expire_loads(view);
    for (uint64_t loads = 0; left > 0;) {
        struct map_range range = all_of(view, TABLE_GARBAGE);
        range.first += loads;
        if (!view_first_row(view, range, &cursor, &row))
            break;
        if (view_get(view, &ROW(TABLE_LOADS, load, .directory = row.garbage.directory))) {
            loads++;
            continue;
        }
        left -= sweep(view, row.garbage, left);
        if (left > 0 && view->counters.format >= STATE_FORMAT_BOUNDS)
            view->counters.erased = view->index;
        if (left > 0)
            left -= view_delete(view, &row);
    }
    groups_sweep(view, left);
    replies_scrub(entry->state, 2 * STATE_SWEEP_ROWS_MAX);
    return ANSWER(USERS_DONE, done, 0);
}
