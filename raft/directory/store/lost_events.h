/* When events expire, one EVENT_LOST takes their place (rule 3 of history/events.h). */
#ifndef ROLLCALL_DIRECTORY_LOST_EVENTS_H
#define ROLLCALL_DIRECTORY_LOST_EVENTS_H

#include "raft/directory/protocol/event.h"
#include "raft/directory/store/view.h"

/* The most rows of TABLE_EXPIRED per directory. They tell a reader whose cursor has no sequence
 * number which events it has missed. */
#define EVENTS_EXPIRED_MAX 4096u

/* Gives the EVENT_LOST of a directory, if any of its events have expired. */
bool events_find_lost(const struct state_view *view, uint64_t directory, struct event_row *ret_row);
/* Expires a directory's oldest event, and moves the directory's EVENT_LOST into its place. */
void events_expire(struct state_view *view, const struct event_row *oldest);

#endif
