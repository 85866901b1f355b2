/*
 * The roles of users. A mapping gives roles to the members of a group. In these functions,
 * `directory` is a directory's number, and `names` is a role list (protocol/role.h).
 *
 *  1. Each user and group has a set of roles, its role mask (store/role_masks.h). The mask has the
 *     mapped roles of every group that contains the user or group, at any depth. A group also has
 *     the roles of its own mapping, and a user those of the rules (protocol/rule.h) that match it.
 *  2. An active user has the roles of its role mask, or the directory's default role if the mask is
 *     empty. An inactive user has none.
 *  3. The masks are brought up to date at the end of each log entry. Each user whose roles then
 *     differ gets one event, unless the entry has deleted the user or loaded the directory. A new
 *     user gets that event too.
 *  4. No command is refused because updating the masks is too much work. That work is linear in the
 *     memberships of the groups and users whose role masks may change.
 *  5. A directory has no role masks until it has been live, and has had a mapping, a rule or a
 *     default role.
 */
#ifndef ROLLCALL_DIRECTORY_ROLES_H
#define ROLLCALL_DIRECTORY_ROLES_H

#include "raft/directory/protocol/role.h"
#include "raft/directory/protocol/role_mask.h"
#include "raft/directory/store/view.h"

/* Writes the names of the user's roles. Returns false if the directory does not use roles yet. */
bool roles_of_user(const struct state_view *view, const struct user_row *user,
                   struct writer *names);
/* Returns the roles of the group's own mapping, which borrow from the view. */
struct bytes roles_of_mapping(const struct state_view *view, uint64_t directory, uint64_t id);
/* Returns true if the group gives roles to its members, by its own mapping or by that of a group
 * that contains it, and sets `ret_mask` to those roles. In a directory that has never been live,
 * these are the roles that it will give. They are then found by a bounded search, and a group with
 * too many groups above it counts as giving roles. */
bool roles_of_group(const struct state_view *view, uint64_t directory, uint64_t id,
                    struct role_mask *ret_mask);
/* Returns the packed rules of a directory, which borrow from the view. */
struct bytes roles_rules(const struct state_view *view, uint64_t directory);

/* Recomputes all role masks, and asserts that they equal the stored ones (rule 1). It is slow, so
 * it is for tests. */
void roles_check(const struct state_view *view);

#endif
