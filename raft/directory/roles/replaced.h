/*
 * Detects that another group has taken the place of a mapped one, for the warning `group_replaced`.
 * A provider that matches groups by name writes a second group "IT" over the first, whose roles
 * then go to other people. Only the new externalId shows that. From FORMAT_GROUP_KEYS on:
 *
 *  1. A mapping is marked when its group gets another externalId in a live directory. A first one
 *     does not count, nor does one while the group awaits a takeover after a release of the keys.
 *     A provider's first write ends that wait (scim/takeover.h).
 *  2. If the externalId is removed, the mapping keeps its hash in `removed_key`, and the next one
 *     is compared with that.
 *  3. A mapping is marked while its `replaced_round` equals the `round` in the profile's
 *     `replacement`. So a dismissal ends all marks without visiting them.
 */
#ifndef ROLLCALL_DIRECTORY_ROLES_REPLACED_H
#define ROLLCALL_DIRECTORY_ROLES_REPLACED_H

#include "raft/directory/store/store_private.h"

/* The warning names the roles of at most this many groups, which bounds the work of a write. */
#define REPLACED_GROUPS_READ 16u

/* Call this before a group is stored with another externalId, or without its former one. `now` must
 * not borrow from the view. */
void replaced_follow_key(struct applying *entry, const struct group_row *now);
/* Forgets the externalId that was removed from a group, because the keys are being released. */
void replaced_release(struct state_view *view, uint64_t directory, uint64_t group);
bool replaced_is_marked(const struct state_view *view, const struct mapping_row *mapping);
/* Updates the profile's `replacement` from the marked mappings, and returns the warning's values.
 */
struct warning_values replaced_settle(struct state_view *view, uint64_t directory);

#endif
