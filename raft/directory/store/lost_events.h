/* When events expire, one EVENT_LOST takes their place (rule 3 of history/events.h). */
#ifndef ROLLCALL_DIRECTORY_LOST_EVENTS_H
#define ROLLCALL_DIRECTORY_LOST_EVENTS_H

#include "raft/directory/protocol/event.h"
#include "raft/directory/store/view.h"

/* The most rows of TABLE_EXPIRED per directory. Each row maps a log index to the sequence number of
 * its first expired event. A reader whose cursor has only a log index needs this to learn which
 * events it has missed. */
#define EVENTS_EXPIRED_MAX 4096u

/* Gives the EVENT_LOST of a directory, if any of its events have expired. */
bool events_find_lost(const struct state_view *view, uint64_t directory, struct event_row *ret_row);
/* Expires a directory's oldest event, and moves the directory's EVENT_LOST into its place. */
void events_expire(struct state_view *view, const struct event_row *oldest);

#endif
