/*
 * Keeps another group from taking the place of one that gives roles, or detects that it has, for
 * the warning `group_replaced`. A provider that matches groups by name writes a second group "IT"
 * over the first, whose roles would then go to other people. Only the new externalId shows that.
 * From FORMAT_GROUP_KEYS on:
 *
 *  1. A mapping is marked when its group gets another externalId in a live directory. A first one
 *     does not count, nor does one while the group awaits a takeover after a release of the keys.
 *     A provider's first write ends that wait (scim/takeover.h).
 *  2. If the externalId is removed, the mapping keeps its hash in `removed_key`, and the next one
 *     is compared with that.
 *  3. A mapping is marked while its `replaced_round` equals the `round` in the profile's
 *     `replacement`. So a dismissal ends all marks without visiting them.
 *
 * From FORMAT_DEFAULTS on, a directory that matches by externalId also protects each group that
 * gives roles (roles_of_group), unless the group awaits a takeover. It does so in a rehearsal too.
 *
 *  4. A write that omits or removes the group's externalId keeps it.
 *  5. A provider's write with another externalId is refused, and the group is then held.
 *  6. No provider can add a member to a held group, because its next request would bring the
 *     members of the second group. A request that only removes members is carried out.
 *  7. A group is held while its `held_round` equals the round of rule 3. The hold also ends when
 *     the group gives no roles, and when the keys are released. It takes the place of a mark.
 */
#ifndef ROLLCALL_DIRECTORY_ROLES_REPLACED_H
#define ROLLCALL_DIRECTORY_ROLES_REPLACED_H

#include "raft/directory/store/store_private.h"

/* The warning names the roles of at most this many groups, which bounds the work of a write. */
#define REPLACED_GROUPS_READ 16u
/* A write checks for at most this many held groups whether they still give roles. */
#define REPLACED_HOLDS_READ 32u

/* Call this before a group is stored with another externalId, or without its former one. `now` must
 * not borrow from the view. */
void replaced_follow_key(struct applying *entry, const struct group_row *now);
/* Returns true if rules 4 and 5 apply to this stored group of a directory that matches by
 * externalId. */
bool replaced_protects(const struct state_view *view, const struct group_row *group);
/* Returns true if the document would give a stored group another externalId than its last one. */
bool replaced_changes_key(const struct state_view *view, const struct group_row *group,
                          struct bytes document);
/* Holds a stored group (rule 5). This invalidates bytes that were borrowed from the view. */
void replaced_hold(struct applying *entry, uint64_t group);
bool replaced_is_held(const struct state_view *view, const struct group_row *group);
/* Ends a group's hold, and forgets its removed externalId, because the keys are being released. */
void replaced_release(struct state_view *view, uint64_t directory, uint64_t group);
/* Returns true if the mapping is marked, or its group is held. */
bool replaced_is_marked(const struct state_view *view, const struct mapping_row *mapping);
/* Updates the profile's `replacement` from the marks and holds, and returns the warning's values.
 */
struct warning_values replaced_settle(struct state_view *view, uint64_t directory);

#endif
