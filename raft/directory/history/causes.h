/*
 * From FORMAT_DEFAULTS on, an event that deactivates a user or changes its roles records why (enum
 * event_cause). A reader of one user's events could not find that out: the event of going live is
 * not about the user, and a change of a mapping has only an audit record, which support cannot
 * read.
 */
#ifndef ROLLCALL_DIRECTORY_CAUSES_H
#define ROLLCALL_DIRECTORY_CAUSES_H

#include "raft/directory/store/store_private.h"

/* Sets `cause` and `cause_group` of an event that the entry is about to add, if it has a cause. */
void causes_set(const struct applying *entry, struct event_row *event);

#endif
