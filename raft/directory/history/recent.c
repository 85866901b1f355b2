#include "raft/directory/history/recent.h"

#include "raft/directory/protocol/key.h"

#define ACTS_SEARCHED 16u

/* TABLE_RECENT has at most one row for an act, such as a write to one user (recent.h). Returns the
 * key of that row, with version 0 if there is none. */
static struct row key_of(const struct state_view *view, uint64_t directory, uint64_t act)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_RECENT, directory);
    key_put_number(&key, act);
    return ROW(TABLE_RECENT, recent, directory, view_index_next(view, key, 0), .act = act);
}

void recent_add(const struct applying *entry, uint64_t directory, uint64_t act)
{
    struct row row = key_of(entry->view, directory, act);
    (void)view_delete(entry->view, &row);
    row.recent.version = entry->view->index;
    row.recent.time_ms = entry->time_ms;
    view_put(entry->view, &row);
}

bool recent_has(const struct state_view *view, uint64_t directory, uint64_t act, uint64_t index,
                uint64_t time_ms)
{
    struct row row = key_of(view, directory, act);
    return row.recent.version > index && view_get(view, &row) && row.recent.time_ms >= time_ms;
}

bool recent_has_any(const struct state_view *view, uint64_t directory, uint64_t first,
                    uint64_t last, uint64_t index, uint64_t time_ms)
{
    uint64_t act = first - 1;
    for (unsigned i = 0; i < ACTS_SEARCHED; i++) {
        uint8_t buffer[MAP_KEY_MAX];
        act = view_index_next(view, view_index_key(buffer, INDEX_RECENT, directory), act);
        if (act == 0 || act > last)
            return false;
        if (recent_has(view, directory, act, index, time_ms))
            return true;
    }
    return false;
}
