/*
 * Passes over events that a reader does not want. Finding each by a lookup, as events_reader.c
 * does, is slow for a search that rejects most of a history. This module reads neighbouring events
 * with one cursor instead, and decodes only the fields that it tests. In a single directory, it
 * reaches the next event of a wanted type through INDEX_TYPES.
 */
#ifndef ROLLCALL_DIRECTORY_EVENTS_SKIP_H
#define ROLLCALL_DIRECTORY_EVENTS_SKIP_H

#include "raft/directory/history/events.h"

/* Returns true if the event has a type, a time and an actor that the choice asks for. */
bool events_skip_admits(const struct event_choice *choice, const struct event_row *event);

/*
 * Finds a run of events that begins at the reader's cursor, and of which events_skip_admits admits
 * none. The run never includes an EVENT_LOST, and may end before the next admitted event. Returns
 * false if the run is empty, and otherwise gives `version` and `sequence` of its far end.
 *
 * The call reads about `most` events. The reader must not select a user or a group.
 */
bool events_skip(const struct state_view *view, const struct events_reader *reader, uint64_t most,
                 struct event_row *ret_last);

#endif
