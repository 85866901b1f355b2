/* Replacing the rules of a directory (protocol/rule.h), and the warning `roles_kept`. */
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

/* After a PATCH of a user, updates `roles_kept` by the rule from before FORMAT_CAUSES. */
void rules_follow_patch(struct applying *entry, struct bytes operations);
/* Recomputes `roles_kept` from the users that are marked (roles/kept.h). */
void rules_settle_warning(struct state_view *view, const struct directory_row *directory,
                          uint64_t now_ms);

#endif
