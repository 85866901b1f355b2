/* Which events the endpoints of webhooks have yet to get, as far as expiry needs to know. */
#ifndef ROLLCALL_DIRECTORY_UNDELIVERED_H
#define ROLLCALL_DIRECTORY_UNDELIVERED_H

#include "raft/directory/protocol/event.h"
#include "raft/directory/store/view.h"

/* Returns the bit 1 << type for each type that the endpoint gets. EVENT_LOST is always among them.
 */
uint64_t undelivered_types(const struct state_view *view, const struct webhook_row *endpoint);

/* Returns the entry after which the endpoint gets the deletions of directories. */
uint64_t undelivered_deletions_since(const struct state_view *view,
                                     const struct webhook_row *endpoint);

/* A summary of a directory's lanes, so that an entry reads them once however many events it
 * expires. It begins as zeros. For each type it has the lowest position, and the lowest `since` of
 * the endpoints whose lane has no row. */
struct undelivered {
    uint64_t index, directory;
    uint64_t position[EVENT_TYPES_END], since[EVENT_TYPES_END];
};

/* Returns true if an endpoint that gets `type` has not passed this event. Before
 * FORMAT_NOTICES it returns false. */
bool undelivered_has(struct undelivered *summary, const struct state_view *view,
                     const struct directory_row *directory, const struct event_row *event,
                     uint64_t type);

/* Returns true if an endpoint with sync has yet to get this deletion of a directory. No sync could
 * make up for it, so it does not expire by age. */
bool undelivered_keeps_removal(const struct state_view *view, const struct removal_row *removal);
/* Deletes the row. For a lane that has yet to get it, this is a loss and counts as a skip, so that
 * a successor of the directory is synced. */
void undelivered_expire_removal(struct state_view *view, struct removal_row removal);

#endif
