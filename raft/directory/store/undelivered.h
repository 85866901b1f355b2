/* Tells retention.c which events have not yet been delivered to all webhook endpoints. */
#ifndef ROLLCALL_DIRECTORY_UNDELIVERED_H
#define ROLLCALL_DIRECTORY_UNDELIVERED_H

#include "raft/directory/protocol/event.h"
#include "raft/directory/store/view.h"

/* Returns a bit mask (1 << type) of the event types that the endpoint receives. It always includes
 * EVENT_LOST. */
uint64_t undelivered_types(const struct state_view *view, const struct webhook_row *endpoint);

/* Returns the log index after which the endpoint receives directory.deleted events. */
uint64_t undelivered_deletions_since(const struct state_view *view,
                                     const struct webhook_row *endpoint);

/* Caches how far the webhook endpoints have received a directory's events, so that a log entry
 * computes this only once. Initialize it with zeros. For each event type, `position` is the lowest
 * stored position of any subscribed endpoint. `since` is the lowest starting log index of the
 * subscribed endpoints that have no stored position yet. */
struct undelivered {
    uint64_t index, directory;
    uint64_t position[EVENT_TYPES_END], since[EVENT_TYPES_END];
};

/* Returns true if an endpoint that subscribes to `type` has neither received nor skipped this
 * event. Before FORMAT_NOTICES it returns false. */
bool undelivered_has(struct undelivered *summary, const struct state_view *view,
                     const struct directory_row *directory, const struct event_row *event,
                     uint64_t type);

/* Returns true if this deletion of a directory must not expire by age, because a webhook endpoint
 * with the `sync` setting has not yet received it. Such an endpoint makes up for expired events
 * with a sync, which resends a directory's contents, but a deleted directory has nothing to
 * resend. */
bool undelivered_keeps_removal(const struct state_view *view, const struct removal_row *removal);
/* Deletes a directory's tombstone. An endpoint that has not yet received the deletion loses that
 * event. Its queue for the directory is marked for a sync, in case the name is reused. */
void undelivered_expire_removal(struct state_view *view, struct removal_row removal);

#endif
