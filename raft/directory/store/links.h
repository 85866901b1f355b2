/*
 * Reading memberships. `directory` is the number of a directory, and the other numbers are
 * references (resource.h) unless they are named `id`. The memberships of a deleted group are not
 * returned, although their rows stay until they are swept.
 */
#ifndef ROLLCALL_DIRECTORY_LINKS_H
#define ROLLCALL_DIRECTORY_LINKS_H

#include "raft/directory/store/view.h"

bool links_exists(const struct state_view *view, uint64_t directory, uint64_t ref);
bool links_group_exists(const struct state_view *view, uint64_t directory, uint64_t id);
uint64_t links_count_subgroups(const struct state_view *view, uint64_t directory, uint64_t id);
uint64_t links_count_groups(const struct state_view *view, uint64_t directory);

/* These iterate over a group's members and over a member's groups. Each returns the next reference
 * above `after`, or 0 at the end. */
uint64_t links_members_next(const struct state_view *view, uint64_t directory, uint64_t group,
                            uint64_t after);
uint64_t links_groups_next(const struct state_view *view, uint64_t directory, uint64_t member,
                           uint64_t after);

/* Returns true if `resource` is a group with the member `ref`, or a user in the group `ref`. If
 * `ref` is 0, any member or group counts. */
bool links_has(const struct state_view *view, uint64_t directory, uint64_t resource, uint64_t ref);
/* Returns false only if the user has certainly left no group since the user's row last changed. If
 * the history since then has expired, or is too long to search, it returns true. */
bool links_may_have_left(const struct state_view *view, const struct directory_row *directory,
                         uint64_t id);

/*
 * links_count_members counts a group's members. links_ranks returns the range of a member's groups
 * in INDEX_MEMBERSHIPS. Both include the memberships of deleted groups that are not yet swept.
 */
uint64_t links_count_members(const struct state_view *view, uint64_t directory, uint64_t id);
struct map_range links_ranks(const struct state_view *view, uint64_t directory, uint64_t member);
/* These iterate over group ids above `after`, including deleted groups, and return 0 at the end.
 * The first finds the groups that contain `member`, and the second the groups within group `id`. */
uint64_t links_parents_next(const struct state_view *view, uint64_t directory, uint64_t member,
                            uint64_t after);
uint64_t links_subgroups_next(const struct state_view *view, uint64_t directory, uint64_t id,
                              uint64_t after);

#endif
