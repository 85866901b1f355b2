/*
 * Compares the identifiers in a user's document (protocol/found.h), and finds deleted users by
 * them.
 *
 * INDEX_DELETIONS has a key for each identifier in the document of an EVENT_USER_DELETED: the
 * directory, a hash of the identifier, and UINT64_MAX less the event's sequence number. An erasure
 * removes the document, and with it these keys. Updates are not indexed, because that would slow
 * down every write.
 */
#ifndef ROLLCALL_DIRECTORY_IDENTIFIERS_H
#define ROLLCALL_DIRECTORY_IDENTIFIERS_H

#include "raft/directory/store/view.h"

/* A text in both forms in which identifiers are compared. */
struct identifier {
    struct bytes exact, folded;
};

/* Returns true if the user's document has this identifier. */
bool identifiers_include(struct bytes document, struct identifier sought);

/* Adds or removes the index rows of an event. Only the deletion of a user has any. */
void identifiers_index(struct map *indexes, bool add, const struct event_row *event);
/* Returns the sequence number of the latest deletion before `below` whose user may have had this
 * value, or 0. The value is one form of an identifier. Begin with a `below` of UINT64_MAX. */
uint64_t identifiers_previous_deletion(const struct state_view *view, uint64_t directory,
                                       struct bytes value, uint64_t below);

#endif
