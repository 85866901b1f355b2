/* The indexes for reading events and for erasing a user (view.h lists their keys). */
#ifndef ROLLCALL_DIRECTORY_EVENTS_INDEX_H
#define ROLLCALL_DIRECTORY_EVENTS_INDEX_H

#include "raft/directory/store/view.h"

/* A key of INDEX_TRACES contains the number of the row's table. For an event without a document, it
 * contains this number instead. */
#define TRACE_BARE_EVENT 0u

/* Adds a row to the event and erasure indexes, or removes it. Unrelated rows are ignored. */
void events_index(struct map *indexes, bool add, const struct row *row);

#endif
