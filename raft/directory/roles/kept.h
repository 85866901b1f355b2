/*
 * Marks the users who may still have a role that their identity provider has taken away. These
 * users cause the warning `roles_kept`, from FORMAT_CAUSES on.
 *
 * Entra ID's AppRoleAssignmentsComplex adds all present roles of a user, and never removes one. So
 * a stored role that such a PATCH does not name was probably taken away. A user is marked while its
 * `kept_mark` equals the profile's `kept_round` plus 1, so raising `kept_round` clears all marks at
 * once.
 */
#ifndef ROLLCALL_DIRECTORY_ROLES_KEPT_H
#define ROLLCALL_DIRECTORY_ROLES_KEPT_H

#include "raft/directory/store/store_private.h"

/* What a valid PATCH does with the attribute `roles`. */
struct roles_patch {
    bool adds_text, adds_typed; /* Entra ID adds a role as JSON text, or with its own `type`. */
    bool replaces, removes;
};
struct roles_patch kept_read_patch(struct bytes operations);

/* Sets or clears the mark of the user that the command has just written. */
void kept_follow_write(struct applying *entry, const struct users_scim *command, uint64_t id);
void kept_end_all(struct state_view *view, uint64_t directory);
bool kept_has_active_user(const struct state_view *view, const struct profile_row *profile);

#endif
