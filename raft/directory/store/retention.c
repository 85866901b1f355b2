/*
 * Expires the rows of the tables marked LASTS (tables.h). A directory's oldest rows are removed
 * while they are too old, too many or, from FORMAT_BOUNDS on, too large in total. Events that a
 * webhook endpoint has not yet passed may also fill the unused part of the quota.
 *
 * Each applied entry removes up to STATE_EXPIRE_AT_ONCE rows of a table. If the table exceeds its
 * byte limit, the entry continues until it has freed EXPIRE_BYTES. That is more than an entry can
 * add, so a backlog shrinks. Departures and events need no such extra step, because
 * history/change.c makes room when it adds them.
 */
#include "raft/directory/protocol/key.h"
#include "raft/directory/store/lost_events.h"
#include "raft/directory/store/store_private.h"

#define EXPIRE_BYTES MAP_VALUE_MAX
#define DAY_MS       (UINT64_C(24) * 3600 * 1000)

static uint64_t bytes_max(const struct state_view *view, const struct directory_row *directory)
{
    if (view->counters.format < FORMAT_BOUNDS)
        return UINT64_MAX;
    return directory->quota_bytes == 0
               ? STATE_RETAINED_BYTES_UNLIMITED
               : larger(directory->quota_bytes / STATE_RETAINED_PART, STATE_RETAINED_BYTES_MIN);
}

/* Returns true if the row `oldest` must expire because its table exceeds the byte limit. `held` is
 * the size of the directory's rows in that table. */
static bool is_too_large(const struct state_view *view, const struct directory_row *directory,
                         const struct row *oldest, uint64_t held, struct undelivered *summary)
{
    uint64_t most = bytes_max(view, directory);
    uint64_t quota = directory->quota_bytes != 0
                         ? directory->quota_bytes
                         : STATE_RETAINED_PART * STATE_RETAINED_BYTES_UNLIMITED;
    if (held <= most)
        return false;
    return oldest->table != TABLE_EVENTS || directory->bytes + (held - most) > quota ||
           !undelivered_has(summary, view, directory, &oldest->event, EVENT_LOST);
}

static bool find_oldest_waiting(const struct state_view *view, struct row *row)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_WAITING_TIMES, row->waiting.directory);
    key_put_number(&key, view_index_next(view, key, 0));
    row->waiting.group = view_index_next(view, key, 0);
    return view_get(view, row);
}

/* Gives the oldest of a directory's rows in the table, if it has any. */
static bool find_oldest(const struct state_view *view, enum table table, uint64_t directory,
                        struct row *row)
{
    *row = table_is_per_directory(table) ? row_of_directory(table, directory)
                                         : (struct row){.table = table};
    if (table == TABLE_WAITING)
        return find_oldest_waiting(view, row);
    if (table != TABLE_DEPARTURES) { /* In the other tables, the lowest key is the oldest. */
        bool found = view_find_from(view, row, table_is_per_directory(table));
        if (!found || table != TABLE_EVENTS || row->event.type != EVENT_LOST)
            return found;
        row->event.sequence++;
        return view_find_from(view, row, 1);
    }
    uint8_t buffer[MAP_KEY_MAX], key[MAP_KEY_MAX];
    struct writer prefix = view_index_key(buffer, INDEX_DEPARTURES, directory);
    struct map_row first;
    if (!map_find_from(&view->indexes, writer_bytes(&prefix), writer_len(&prefix), key, &first))
        return false;
    struct reader in = reader_of(bytes_from(first.key, writer_len(&prefix)));
    row->departure.version = key_get_number(&in);
    row->departure.group = key_get_number(&in);
    row->departure.member = key_get_number(&in);
    return view_get(view, row);
}

/* Returns true if the table of `oldest` exceeds its row limit. `held` is the size of the rows in
 * bytes, so there are at most `held` / ROW_BYTES of them. If that is within the limit, the exact
 * count is skipped. */
static bool has_too_many(const struct state *state, const struct row *oldest, uint64_t held)
{
    uint64_t rows = table_retention(oldest->table).rows;
    if (rows == ANY_ROWS || (held > 0 && held / ROW_BYTES <= state_limit(state, rows)))
        return false;
    struct map_range all = view_range(&state->view, oldest, table_is_per_directory(oldest->table));
    return all.end - all.first > state_limit(state, rows);
}

/* Advances the table's floor, the point up to which rows may be missing, so that readers can detect
 * a gap. */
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

static bool is_too_old(const struct state_view *view, const struct directory_row *directory,
                       const struct row *row, uint64_t now_ms)
{
    uint64_t age_ms = table_retention(row->table).age_ms, time_ms = row_time_ms(row);
    if (age_ms == DIRECTORY_DAYS)
        age_ms = DAY_MS * directory_history_days(directory);
    /* Check for underflow first: an event's wall-clock time may be later than `now_ms`. */
    return now_ms >= time_ms && now_ms - time_ms >= age_ms &&
           !(row->table == TABLE_REMOVALS && undelivered_keeps_removal(view, &row->removal));
}

bool retention_is_due(const struct state_view *view, const struct directory_row *directory,
                      uint64_t now_ms)
{
    struct row oldest;
    struct undelivered summary = {0};
    uint64_t tables = view_retained_tables(view, directory->number);
    for (enum table table = TABLE_COUNTERS; tables >> table != 0; table++)
        if ((tables >> table & 1) != 0 && find_oldest(view, table, directory->number, &oldest) &&
            (is_too_old(view, directory, &oldest, now_ms) ||
             is_too_large(view, directory, &oldest,
                          view_retained_bytes(view, directory->number, table), &summary)))
            return true;
    return directory->number == 0 && audit_is_due(view, now_ms);
}

void retention_expire_table(struct state *state, struct directory_row *directory, enum table table,
                            unsigned rows, uint64_t bytes)
{
    struct state_view *view = &state->view;
    uint64_t held = view_retained_bytes(view, directory->number, table), freed = 0;
    if (held == 0 && table_is_per_directory(table))
        return;
    struct row oldest;
    for (uint64_t done = 0;; done++) {
        bool is_over = held > bytes_max(view, directory);
        if ((done >= rows && !(is_over && freed < bytes)) ||
            !find_oldest(view, table, directory->number, &oldest))
            return;
        if (!is_too_large(view, directory, &oldest, held, &state->undelivered) &&
            !has_too_many(state, &oldest, held) &&
            !is_too_old(view, directory, &oldest, view->counters.time_ms))
            return;
        if (table == TABLE_EVENTS &&
            undelivered_has(&state->undelivered, view, directory, &oldest.event, oldest.event.type))
            view->counters.lost_ms = view->counters.time_ms;
        freed += row_retained_bytes(&oldest);
        raise_floor(view, directory, &oldest);
        if (table == TABLE_EVENTS)
            events_expire(view, &oldest.event);
        else if (table == TABLE_REMOVALS)
            undelivered_expire_removal(view, oldest.removal);
        else
            (void)view_delete(view, &oldest);
        held = view_retained_bytes(view, directory->number, table);
    }
}

void retention_expire(struct state *state, struct directory_row *directory, unsigned rounds)
{
    bool pages = state->view.counters.format < FORMAT_BOUNDS;
    uint64_t tables = view_retained_tables(&state->view, directory->number);
    for (enum table table = TABLE_COUNTERS; tables >> table != 0; table++) {
        uint64_t bytes = table == TABLE_EVENTS || table == TABLE_DEPARTURES ? 0 : EXPIRE_BYTES;
        if ((tables >> table & 1) != 0 && !(table == TABLE_KEYS && pages))
            retention_expire_table(state, directory, table, rounds * STATE_EXPIRE_AT_ONCE, bytes);
    }
    if (pages)
        replies_expire_keys(&state->view, directory);
}
