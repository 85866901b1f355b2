/*
 * Marks the users who may still have a role that their identity provider has taken away. These
 * users cause the warning `roles_kept`, from FORMAT_CAUSES on.
 *
 * With the attribute mapping AppRoleAssignmentsComplex, Entra ID sends a PATCH that adds all
 * current roles of a user, and never removes one. So a stored role that this PATCH does not name
 * was probably taken away. A user is marked while its `kept_mark` equals the profile's `kept_round`
 * plus 1, so raising `kept_round` clears all marks at once.
 */
#ifndef ROLLCALL_DIRECTORY_ROLES_KEPT_H
#define ROLLCALL_DIRECTORY_ROLES_KEPT_H

#include "raft/directory/store/store_private.h"

/* What a valid PATCH does with the attribute `roles`. */
struct roles_patch {
    /* The PATCH adds a role in one of Entra ID's two forms: as a string that contains JSON, or with
     * the `type` WindowsAzureActiveDirectoryRole. */
    bool adds_text, adds_typed;
    bool replaces, removes;
};
struct roles_patch kept_read_patch(struct bytes operations);

/* Call this after a SCIM write to user `id`. It sets the user's `kept_mark` if the write suggests
 * that a stored role is stale, and clears it if the write cleans up the roles. */
void kept_follow_write(struct applying *entry, const struct users_scim *command, uint64_t id);
void kept_end_all(struct state_view *view, uint64_t directory);
bool kept_has_active_user(const struct state_view *view, const struct profile_row *profile);

#endif
