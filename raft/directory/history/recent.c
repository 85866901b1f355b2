#include "raft/directory/history/recent.h"

#include "raft/directory/protocol/key.h"

/* TABLE_RECENT has at most one row for an act, such as a write to one user (recent.h). Returns the
 * key of that row, with version 0 if there is none. */
static struct row key_of(const struct state_view *view, uint64_t directory, uint64_t act)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_RECENT, directory);
    key_put_number(&key, act);
    return ROW(TABLE_RECENT, recent, directory, view_index_next(view, key, 0), .act = act);
}

void recent_add(struct applying *entry, uint64_t directory, uint64_t act)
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
