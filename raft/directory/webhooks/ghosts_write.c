/*
 * The functions of ghosts.h that change rows. They have their own file to avoid a cycle: they call
 * backlog.c, which calls ghosts.c.
 */
#include "raft/directory/store/store_private.h"
#include "raft/directory/webhooks/backlog.h"
#include "raft/directory/webhooks/ghosts.h"

void ghosts_rewind(struct state_view *view, const struct webhook_row *endpoint)
{
    struct map_cursor cursor;
    for (struct row row = ROW(TABLE_REMOVED, removed, .version = 0);
         view_first_row(view, view_range_after(view, &row, 0), &cursor, &row);) {
        if (!ghosts_is_repeated(view, endpoint, &row.removed) ||
            !backlog_admits(view, endpoint, row.removed.name, 0))
            continue;
        uint64_t position = backlog_position(view, endpoint, row.removed.name).sequence;
        if (position >= row.removed.last_event)
            position = row.removed.last_event - 1;
        view_put(view, &ROW(TABLE_POSITIONS, position, endpoint->id, row.removed.name, position,
                            .sought = view->index));
    }
}

void ghosts_record_seek(struct state_view *view, const struct webhook_row *endpoint,
                        const struct position_row *lane)
{
    struct row row = ROW(TABLE_REMOVED, removed, .name = lane->name);
    if (view->counters.format < FORMAT_ORDER ||
        backlog_pause(view, endpoint) != WEBHOOK_BY_RESTORE || !view_get(view, &row))
        return;
    row.removed.withheld = lane->sequence >= row.removed.last_event;
    view_store(view, &row);
}
