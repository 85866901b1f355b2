/*
 * Many identity providers delete a group that is unassigned, and create it again when the mistake
 * is undone. So a deleted group's role mapping is kept, and waits for the group to return. This
 * applies from FORMAT_EVIDENCE on, in directories that match users by key (externalId).
 *
 *  1. A deleted group's mapping is saved under the group's key, unless the key equals the group's
 *     name.
 *  2. The next group with that key gets the mapping, unless it already has one. If several groups
 *     or waiting mappings have the key, the name must be the same too.
 *  3. A waiting mapping has at least one role, and only roles that still exist.
 *  4. A waiting mapping is removed when it expires from TABLE_WAITING, by a DELETE request, or when
 *     all keys of the directory are cleared (ADMIN_RELEASE).
 */
#ifndef ROLLCALL_DIRECTORY_ROLES_WAITING_H
#define ROLLCALL_DIRECTORY_ROLES_WAITING_H

#include "raft/directory/store/store_private.h"

/* Saves the mapping of a group that is about to be deleted (rule 1). This invalidates bytes that
 * were borrowed from the view. */
void waiting_begin(struct applying *entry, const struct group_row *group);
/* Call this after a group gets a new externalId. If a deleted group had the same one, this group
 * inherits its role mapping (rule 2). `group` must not borrow from the view. */
void waiting_return(struct applying *entry, const struct group_row *group);
/* Removes roles that no longer exist from the saved mapping of a deleted group. If no role is left,
 * the mapping is deleted (rule 3). */
void waiting_strip(struct state_view *view, struct row row);
/* Deletes a waiting mapping, with an audit record. */
void waiting_delete(struct applying *entry, const struct row *row);

struct admin_object waiting_describe(const struct row *row);
bool waiting_row_valid(const struct row *row);

#endif
