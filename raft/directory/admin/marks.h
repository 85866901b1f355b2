/*
 * Computes the marks of a directory, which say why it needs attention, and from them the state of
 * its connection. The state is the first of these that holds:
 *
 *   blocked    The provider has no token or an expired one, is blocked or cut off, or its source
 *              fails.
 *   waiting    No request has passed with a token that is still valid. With a source: no run has
 *              completed.
 *   attention  The directory has any mark but `unconfirmed`.
 *   good
 */
#ifndef ROLLCALL_DIRECTORY_MARKS_H
#define ROLLCALL_DIRECTORY_MARKS_H

#include "raft/directory/store/view.h"

struct marks {
    uint32_t mask; /* a bit for each enum overview_mark */
    enum connection_health state;
};

/* Marks that a token with this role may not see are left out, but still decide the state. */
struct marks marks_of(const struct state_view *view, const struct directory_row *directory,
                      unsigned role, uint64_t now_ms);

#endif
