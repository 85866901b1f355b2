/* What expired events leave behind (rule 3 of history/events.h). */
#ifndef ROLLCALL_DIRECTORY_LOST_EVENTS_H
#define ROLLCALL_DIRECTORY_LOST_EVENTS_H

#include "raft/directory/protocol/event.h"
#include "raft/directory/store/view.h"

/* So many rows of TABLE_EXPIRED let a reader without a sequence number learn what it has lost. */
#define EVENTS_EXPIRED_MAX 4096u

/* Gives the EVENT_LOST of a directory, if any of its events have expired. */
bool events_find_lost(const struct state_view *view, uint64_t directory, struct event_row *ret_row);
/* Makes a directory's oldest event its EVENT_LOST. */
void events_expire(struct state_view *view, const struct event_row *oldest);

#endif
