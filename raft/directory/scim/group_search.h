/* Searches groups by a substring of their names, so that a person can map them to roles. */
#ifndef ROLLCALL_DIRECTORY_SCIM_GROUP_SEARCH_H
#define ROLLCALL_DIRECTORY_SCIM_GROUP_SEARCH_H

#include "raft/directory/protocol/login.h"
#include "raft/directory/store/view.h"

struct group_search {
    struct bytes text; /* the substring, at most GROUP_SEARCH_BYTES_MAX; empty for all groups */
    uint64_t after;    /* the id of the last group that was examined */
    uint32_t limit;    /* the matches still wanted, or 0 for no limit */
};

/* Encodes a summary of each further matching group until the work budget SELECT_WORK is spent.
 * Returns true if the search is complete. */
bool group_search_next(const struct state_view *view, uint64_t directory,
                       struct group_search *search, struct writer *out);

#endif
