/* Adds events to a directory's history, and checks the invariants that events.h lists. */
#include "raft/directory/history/events.h"

#include "raft/directory/history/causes.h"
#include "raft/directory/history/history_private.h"

#define RESTORER "rollcallctl"

uint64_t events_next_sequence(const struct applying *entry, const struct directory_row *directory)
{
    return sequence_reached(entry->view, directory->last_event) + 1;
}

/* Returns true if the application has to confirm this event (admin/report.h). */
static bool is_leaver(const struct event_row *event)
{
    return event->type == EVENT_USER_DEACTIVATED ||
           (event->type == EVENT_USER_DELETED && event->withdraws == 0);
}

void events_add(struct applying *entry, struct event_row event)
{
    struct directory_row *directory = &entry->directory;
    assert(event.type != 0 && event.type != EVENT_LOST);
    event.directory = directory->number;
    event.sequence = directory->last_event = events_next_sequence(entry, directory);
    event.version = event.version != 0 ? event.version : entry->view->index;
    event.time_ms = entry->time_ms;
    event.nonce = entry->nonce;
    event.actor = entry->actor;
    if (is_leaver(&event))
        entry->state->leaver_sequence = event.sequence;
    causes_set(entry, &event);
    view_add(entry->view, &(struct row){.table = TABLE_EVENTS, .event = event});
}

void events_add_restored(struct state_view *view)
{
    struct row row = {.table = TABLE_DIRECTORIES};
    struct map_cursor cursor;
    uint64_t version = view->counters.id_base - view_count(view, TABLE_DIRECTORIES);
    while (view_first_row(view, view_range_after(view, &row, 0), &cursor, &row)) {
        struct siphash_key key = {++version, view->counters.time_ms};
        struct applying entry = {view, .time_ms = view->counters.time_ms,
                                 .directory = row.directory, .actor = bytes_of_text(RESTORER),
                                 .nonce = siphash(key, row.directory.name)};
        events_add(&entry,
                   (struct event_row){.version = version, .type = EVENT_DIRECTORY_RESTORED});
        row.directory = entry.directory;
        view_store(view, &row);
    }
    audit_add_restored(view);
    view->counters.undated = 1;
}

/* Gives `last`, the event of a restore, a higher sequence number. No endpoint has received it under
 * the old number, because endpoints stay paused until a request resumes them. */
static void lift_restored(struct state_view *view, struct directory_row directory, struct row last,
                          uint64_t clock_ms)
{
    (void)view_delete(view, &last);
    /* The actor is set again, because its text pointed into the deleted row. */
    last.event.actor = bytes_of_text(RESTORER);
    last.event.sequence = directory.last_event =
        sequence_reached(view, sequence_lift(last.event.sequence - 1, clock_ms)) + 1;
    view_add(view, &last);
    view_store(view, &(struct row){TABLE_DIRECTORIES, .directory = directory});
}

void events_date_restored(struct state_view *view, uint64_t time_ms, uint64_t clock_ms)
{
    struct row row = {.table = TABLE_DIRECTORIES};
    struct map_cursor cursor;
    bool lifts = view->counters.format >= FORMAT_ORDER;
    if (lifts)
        view->counters.event_base = sequence_lift(sequence_reached(view, 0), clock_ms);
    while (view_first_row(view, view_range_after(view, &row, 0), &cursor, &row)) {
        struct row last =
            ROW(TABLE_EVENTS, event, row.directory.number, .sequence = row.directory.last_event);
        if (!view_get(view, &last))
            continue;
        last.event.time_ms = time_ms;
        if (lifts)
            lift_restored(view, row.directory, last, clock_ms);
        else
            view_store(view, &last);
    }
    audit_date_restored(view, time_ms);
    view->counters.undated = 0;
}

/* An event loses its document when its user is erased, so that user must be gone. Returns true if
 * it is, or if the user with that id was written after the erasure. The latter happens if an import
 * reserved the id before the erasure, and created the user afterwards. */
static bool has_no_older_user(const struct state_view *view, const struct event_row *event)
{
    struct row user = ROW(TABLE_USERS, user, event->directory, .id = ref_id(event->ref));
    return !view_get(view, &user) || (event->erases != 0 && user.user.version > event->version);
}

static void check_history(const struct state_view *view, const struct directory_row *directory)
{
    struct row row = row_of_directory(TABLE_EVENTS, directory->number);
    struct event_row last = {0}, lost = {0};
    const struct event_row *event = &row.event;
    struct map_cursor cursor;
    map_seek(&cursor, &view->rows, view_range(view, &row, 1));
    for (; view_next(&cursor, &row); last = *event) {
        /* Rule 1: events are in the order of their entries, and sequence numbers have a gap only
         * where they were raised on purpose (sequence.h). */
        assert(event->version >= last.version && event->version <= view->index);
        assert(last.sequence == 0 || event->sequence == last.sequence + 1 ||
               event->type == EVENT_DIRECTORY_RESTORED || event->type == EVENT_DIRECTORY_LOADED ||
               event->sequence <= view->counters.id_base + 1);
        /* An update or a deletion stores the previous document, unless that was erased. No other
         * event stores one (rules 2 and 4 of events.h). */
        bool is_link = event->type == EVENT_MEMBER_ADDED || event->type == EVENT_MEMBER_REMOVED;
        bool is_new = event->type == EVENT_USER_CREATED || event->type == EVENT_GROUP_CREATED;
        assert(is_link == (event->group != 0));
        if (is_link || is_new || event->ref == 0 || event->type == EVENT_USER_ROLES_CHANGED)
            assert(event->document.len == 0);
        else if (event->document.len == 0)
            assert(ref_type(event->ref) == ITEM_USER && has_no_older_user(view, event) &&
                   view->counters.erased >= event->version);
        /* An EVENT_LOST replaces the expired events, so it must come first (rule 3 of events.h). */
        assert(event->type != EVENT_LOST || last.sequence == 0);
    }
    assert(last.sequence == 0 || last.sequence == directory->last_event);
    /* Everything that TABLE_LOST_TYPES records as expired has really expired. */
    (void)events_find_lost(view, directory->number, &lost);
    row = row_of_directory(TABLE_LOST_TYPES, directory->number);
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 1)); view_next(&cursor, &row);)
        assert(row.lost_type.sequence <= lost.sequence && row.lost_type.version <= lost.version);
}

void events_check(const struct state_view *view)
{
    struct row row = {.table = TABLE_DIRECTORIES};
    struct map_cursor cursor;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 0)); view_next(&cursor, &row);)
        check_history(view, &row.directory);
}
