/* The indexes for reading events and for erasing a user (view.h lists their keys). */
#ifndef ROLLCALL_DIRECTORY_EVENTS_INDEX_H
#define ROLLCALL_DIRECTORY_EVENTS_INDEX_H

#include "raft/directory/store/view.h"

/* A key of INDEX_TRACES contains the number of the row's table. For an event without a document, it
 * contains this number instead. */
#define TRACE_BARE_EVENT 0u

/* Adds or removes the index rows of a row of any table. */
void events_index(struct map *indexes, bool add, const struct row *row);

#endif
