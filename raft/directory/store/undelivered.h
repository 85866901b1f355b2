/* Tells retention.c which events have not yet been delivered to all webhook endpoints. */
#ifndef ROLLCALL_DIRECTORY_UNDELIVERED_H
#define ROLLCALL_DIRECTORY_UNDELIVERED_H

#include "raft/directory/protocol/event.h"
#include "raft/directory/store/view.h"

/* Returns the bit 1 << type for each type that the endpoint gets. EVENT_LOST is always among them.
 */
uint64_t undelivered_types(const struct state_view *view, const struct webhook_row *endpoint);

/* Returns the log index after which the endpoint receives directory.deleted events. */
uint64_t undelivered_deletions_since(const struct state_view *view,
                                     const struct webhook_row *endpoint);

/* A cached summary of a directory's lanes, so that an entry reads them only once, however many
 * events it expires. Initialize it with zeros. For each event type, `position` is the lowest
 * position of any lane, and `since` the lowest `since` of the endpoints that have no position
 * yet. */
struct undelivered {
    uint64_t index, directory;
    uint64_t position[EVENT_TYPES_END], since[EVENT_TYPES_END];
};

/* Returns true if an endpoint that subscribes to `type` has neither received nor skipped this
 * event. Before FORMAT_NOTICES it returns false. */
bool undelivered_has(struct undelivered *summary, const struct state_view *view,
                     const struct directory_row *directory, const struct event_row *event,
                     uint64_t type);

/* Returns true if an endpoint with `sync` has not yet received this deletion of a directory. A sync
 * could not replace that event, so it must not expire by age. */
bool undelivered_keeps_removal(const struct state_view *view, const struct removal_row *removal);
/* Deletes a directory's tombstone. Each lane that has not yet delivered the deletion loses that
 * event. The lane is marked for a sync, in case a new directory gets the same name. */
void undelivered_expire_removal(struct state_view *view, struct removal_row removal);

#endif
