/* Adding events. */
#include "raft/directory/history/events.h"

#include "raft/directory/history/history_private.h"

uint64_t events_next_sequence(const struct applying *entry, const struct directory_row *directory)
{
    return larger(directory->last_event, entry->view->counters.id_base) + 1;
}

void events_add(struct applying *entry, struct event_row event)
{
    struct directory_row *directory = &entry->directory;
    event.directory = directory->number;
    event.sequence = directory->last_event = events_next_sequence(entry, directory);
    event.version = entry->view->index;
    event.time_ms = entry->time_ms;
    event.nonce = entry->nonce;
    event.actor = entry->actor;
    view_add(entry->view, &(struct row){.table = TABLE_EVENTS, .event = event});
}
