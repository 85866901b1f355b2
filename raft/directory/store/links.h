/*
 * Reading memberships. `directory` is the number of a directory, and the other numbers are
 * references (resource.h) unless they are named `id`. The memberships of a deleted group are never
 * given, although their rows stay until they are swept.
 */
#ifndef ROLLCALL_DIRECTORY_LINKS_H
#define ROLLCALL_DIRECTORY_LINKS_H

#include "raft/directory/store/view.h"

bool links_exists(const struct state_view *view, uint64_t directory, uint64_t ref);
bool links_group_exists(const struct state_view *view, uint64_t directory, uint64_t id);
uint64_t links_count_subgroups(const struct state_view *view, uint64_t directory, uint64_t id);
uint64_t links_count_groups(const struct state_view *view, uint64_t directory);

/* Return the next member of a group, and the next group of a member, above `after`; 0 at the end.
 */
uint64_t links_members_next(const struct state_view *view, uint64_t directory, uint64_t group,
                            uint64_t after);
uint64_t links_groups_next(const struct state_view *view, uint64_t directory, uint64_t member,
                           uint64_t after);

/* Returns true if `ref` is a member of the group, or a group of the user; with `ref` 0, any. */
bool links_has(const struct state_view *view, uint64_t directory, uint64_t resource, uint64_t ref);
/* Returns false if the user with this id has certainly lost no group since its own last change. The
 * work is bounded, so it returns true where the history since then is long, or has expired. */
bool links_may_have_left(const struct state_view *view, const struct directory_row *directory,
                         uint64_t id);

/*
 * These include the rows of deleted groups. The first counts the members of a group. The second
 * gives the ranks in INDEX_MEMBERSHIPS of a member's groups.
 */
uint64_t links_count_members(const struct state_view *view, uint64_t directory, uint64_t id);
struct map_range links_ranks(const struct state_view *view, uint64_t directory, uint64_t member);
/* These take and return ids of groups, deleted ones too: the next that contains a member, and the
 * next that a group contains. They return 0 at the end. */
uint64_t links_parents_next(const struct state_view *view, uint64_t directory, uint64_t member,
                            uint64_t after);
uint64_t links_subgroups_next(const struct state_view *view, uint64_t directory, uint64_t id,
                              uint64_t after);

#endif
