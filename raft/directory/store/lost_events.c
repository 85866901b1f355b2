#include "raft/directory/store/lost_events.h"

#include "raft/directory/store/store_private.h"

bool events_find_lost(const struct state_view *view, uint64_t directory, struct event_row *ret_row)
{
    struct row row = ROW(TABLE_EVENTS, event, .directory = directory);
    if (!view_find_from(view, &row, 1) || row.event.type != EVENT_LOST)
        return false;
    *ret_row = row.event;
    return true;
}

/* Called when the first event of a log entry expires. Records the entry's log index and the event's
 * sequence number in TABLE_EXPIRED, so that a reader who knows only a log index can learn where its
 * missed events begin. If the table is full, its two oldest rows are merged. The merged row keeps
 * the lower sequence number, so that readers never underestimate what they missed. */
static void note_expired_entry(struct state_view *view, const struct event_row *first)
{
    struct row oldest =
                   ROW(TABLE_EXPIRED, expired, first->directory, first->version, first->sequence),
               next;
    struct map_cursor cursor;
    view_put(view, &oldest);
    struct map_range range = view_range(view, &oldest, 1);
    map_seek(&cursor, &view->rows, range);
    if (range.end - range.first <= EVENTS_EXPIRED_MAX || !view_next(&cursor, &oldest) ||
        !view_next(&cursor, &next))
        return;
    next.expired.sequence = oldest.expired.sequence;
    view_put(view, &next);
    (void)view_delete(view, &oldest);
}

/* Records the latest expired event of a type in TABLE_LOST_TYPES. `before` is the directory's
 * previous EVENT_LOST row, or all zeros if it had none. */
static void note_expired_type(struct state_view *view, const struct event_row *before,
                              struct lost_type_row expired)
{
    struct row any = ROW(TABLE_LOST_TYPES, lost_type, .directory = expired.directory);
    if (before->sequence != 0 && !view_find_from(view, &any, 1))
        view_store(view, &ROW(TABLE_LOST_TYPES, lost_type, expired.directory, EVENT_LOST,
                              before->sequence, before->version));
    view_store(view, &(struct row){.table = TABLE_LOST_TYPES, .lost_type = expired});
}

void events_expire(struct state_view *view, const struct event_row *oldest)
{
    struct row lost = ROW(TABLE_EVENTS, event, oldest->directory, oldest->sequence, oldest->version,
                          oldest->time_ms, ~oldest->nonce, EVENT_LOST, .expired = view->index);
    struct row before = {.table = TABLE_EVENTS};
    if (events_find_lost(view, lost.event.directory, &before.event))
        (void)view_delete(view, &before);
    if (before.event.version != lost.event.version)
        note_expired_entry(view, &lost.event);
    if (view->counters.format >= FORMAT_LANES)
        note_expired_type(view, &before.event,
                          (struct lost_type_row){oldest->directory, oldest->type, oldest->sequence,
                                                 oldest->version});
    view_put(view, &lost);
}
