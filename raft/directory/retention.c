/*
 * Expiry in the tables that LAST (tables.h). The oldest rows of a directory go first, while they
 * are too old, too many, or from STATE_FORMAT_BOUNDS on, too large together.
 *
 * An entry removes STATE_EXPIRE_AT_ONCE rows of a table, and beyond its bound in bytes as many as
 * make up EXPIRE_BYTES. That is more than it can add, so a backlog shrinks. Departures and events
 * make room for themselves (history/change.c), so they need only the former.
 */
#include "raft/directory/history/events.h"
#include "raft/directory/state_private.h"

#define EXPIRE_BYTES MAP_VALUE_MAX
#define DAY_MS       (UINT64_C(24) * 3600 * 1000)

static uint64_t bytes_max(const struct state_view *view, const struct directory_row *directory)
{
    if (view->counters.format < STATE_FORMAT_BOUNDS)
        return UINT64_MAX;
    return directory->quota_bytes == 0
               ? STATE_RETAINED_BYTES_UNLIMITED
               : larger(directory->quota_bytes / STATE_RETAINED_PART, STATE_RETAINED_BYTES_MIN);
}

/* Returns the number of a directory's rows in the table, and gives the oldest if there are any. */
static uint64_t find_oldest(const struct state_view *view, enum table table, uint64_t directory,
                            struct map_cursor *cursor, struct row *ret_row)
{
    struct map_range range;
    if (table != TABLE_DEPARTURES) { /* The keys of the others rise with their times. */
        struct row like = {.table = table, .garbage = {directory}};
        range = view_range(view, &like, table_is_per_directory(table));
        bool found = view_first_row(view, range, cursor, ret_row);
        if (found && table == TABLE_EVENTS && ret_row->event.type == EVENT_LOST)
            found = view_next(cursor, ret_row);
        return found ? range.end - range.first : 0;
    }
    uint8_t buffer[MAP_KEY_MAX];
    struct writer prefix = view_index_key(buffer, INDEX_DEPARTURES, directory);
    range = map_prefix(&view->indexes, writer_bytes(&prefix));
    if (range.first == range.end)
        return 0;
    uint64_t parts[4]; /* directory, version, group and member */
    view_index_numbers(view, range.first, parts, ARRAY_LEN(parts));
    *ret_row = ROW(TABLE_DEPARTURES, departure, directory, parts[2], .member = parts[3]);
    return view_get(view, ret_row) ? range.end - range.first : 0;
}

/* Notes up to where rows may be missing, so that their readers can tell. */
static void raise_floor(struct state_view *view, struct directory_row *directory,
                        const struct row *expired)
{
    if (expired->table == TABLE_TOMBSTONES) {
        directory->floor = expired->tombstone.version;
    } else if (expired->table == TABLE_DEPARTURES) {
        directory->departures_floor = expired->departure.version;
    } else if (expired->table == TABLE_REMOVALS) {
        view->counters.removals_floor = expired->removal.version;
    } else if (expired->table == TABLE_KEYS) {
        directory->keys_first = expired->keyed.sequence + 1;
        directory->keys_bytes -= replies_text_bytes(expired->keyed.answer);
    }
}

static bool is_too_old(const struct directory_row *directory, const struct row *row,
                       uint64_t now_ms)
{
    uint64_t age_ms = table_retention(row->table).age_ms, time_ms = row_time_ms(row);
    if (age_ms == DIRECTORY_DAYS)
        age_ms = DAY_MS * directory_history_days(directory);
    /* An event has the wall clock's time, which may be ahead of the log's. */
    return now_ms >= time_ms && now_ms - time_ms >= age_ms;
}

bool retention_is_due(const struct state_view *view, const struct directory_row *directory,
                      uint64_t now_ms)
{
    struct map_cursor cursor;
    struct row oldest;
    uint64_t tables = view_retained_tables(view, directory->number);
    for (enum table table = TABLE_COUNTERS; tables >> table != 0; table++)
        if ((tables >> table & 1) != 0 &&
            find_oldest(view, table, directory->number, &cursor, &oldest) > 0 &&
            (is_too_old(directory, &oldest, now_ms) ||
             view_retained_bytes(view, directory->number, table) > bytes_max(view, directory)))
            return true;
    return false;
}

void retention_expire_table(struct state *state, struct directory_row *directory, enum table table,
                            unsigned rows, uint64_t bytes)
{
    struct state_view *view = &state->view;
    struct retention retention = table_retention(table);
    uint64_t held = view_retained_bytes(view, directory->number, table), freed = 0;
    uint64_t most = retention.rows == ANY_ROWS ? ANY_ROWS : state_limit(state, retention.rows);
    if ((held == 0 && table_is_per_directory(table)) ||
        (rows == 0 && held <= bytes_max(view, directory)))
        return;
    struct map_cursor cursor;
    struct row oldest;
    for (uint64_t done = 0, count;
         (count = find_oldest(view, table, directory->number, &cursor, &oldest)) > 0; done++) {
        bool is_over = held > bytes_max(view, directory);
        bool is_due = count > most || is_too_old(directory, &oldest, view->counters.time_ms);
        if (!((is_due || is_over) && done < rows) && !(is_over && freed < bytes))
            return;
        freed += row_retained_bytes(&oldest);
        raise_floor(view, directory, &oldest);
        if (table == TABLE_EVENTS)
            events_expire(view, &oldest.event);
        else
            (void)view_delete(view, &oldest);
        held = view_retained_bytes(view, directory->number, table);
    }
}

void retention_expire(struct state *state, struct directory_row *directory, unsigned rounds)
{
    bool pages = state->view.counters.format < STATE_FORMAT_BOUNDS;
    uint64_t tables = view_retained_tables(&state->view, directory->number);
    for (enum table table = TABLE_COUNTERS; tables >> table != 0; table++) {
        uint64_t bytes = table == TABLE_EVENTS || table == TABLE_DEPARTURES ? 0 : EXPIRE_BYTES;
        if ((tables >> table & 1) != 0 && !(table == TABLE_KEYS && pages))
            retention_expire_table(state, directory, table, rounds * STATE_EXPIRE_AT_ONCE, bytes);
    }
    if (pages)
        replies_expire_keys(&state->view, directory);
}
