/* Counts the people to whom a group's mapping gives its roles. */
#ifndef ROLLCALL_DIRECTORY_ROLES_HEADCOUNT_H
#define ROLLCALL_DIRECTORY_ROLES_HEADCOUNT_H

#include "raft/directory/store/view.h"

/* One count reads at most this many memberships, of at most this many groups. */
#define HEADCOUNT_LINKS_MAX  10000u
#define HEADCOUNT_GROUPS_MAX 500u

struct headcount {
    uint64_t users;
    bool is_partial; /* A limit was reached, so there may be more users. */
};

/* Counts the active users in group `id` or in its subgroups at any depth, each once. A group
 * without subgroups is counted whole at any size, unless the directory has more than
 * HEADCOUNT_LINKS_MAX inactive users. */
struct headcount headcount_of(const struct state_view *view, uint64_t directory, uint64_t id);

#endif
