/* Replaces a directory's role rules (protocol/rule.h), and maintains its warning `roles_kept`. */
#ifndef ROLLCALL_DIRECTORY_ADMIN_RULES_H
#define ROLLCALL_DIRECTORY_ADMIN_RULES_H

#include "raft/directory/store/store_private.h"

struct users_answer rules_apply(struct applying *entry);
/* Removes a role from the rules of the entry's directory, and deletes rules left without roles. */
void rules_strip(struct applying *entry, struct bytes role);

bool rules_row_valid(const struct rules_row *row);
/* If a rule in this valid row names an unknown role, sets the refusal and returns true. */
bool rules_lack_role(const struct state_view *view, const struct rules_row *row,
                     struct users_answer *ret_refusal);

/* Call this after a PATCH of a user. It begins or ends the warning `roles_kept`, but only if the
 * cluster's format or the existing warning is older than FORMAT_CAUSES. */
void rules_follow_patch(struct applying *entry, struct bytes operations);
/* Recomputes the warning `roles_kept`. The warning applies if a rule reads `roles.value`, and an
 * active user is marked as possibly keeping an old role (roles/kept.h). */
void rules_settle_warning(struct state_view *view, const struct directory_row *directory,
                          uint64_t now_ms);

#endif
