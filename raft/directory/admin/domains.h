/* The claims of directories to email domains. This header is private to raft/directory. */
#ifndef ROLLCALL_DIRECTORY_ADMIN_DOMAINS_H
#define ROLLCALL_DIRECTORY_ADMIN_DOMAINS_H

#include "raft/directory/admin/admin_private.h"

struct admin_object domains_describe(const struct state_view *view, const struct row *row);
struct users_answer domains_prepare(struct applying *entry, struct admin_change *change);
/* Adds the audit record of a change, if it needs one. */
void domains_record(const struct applying *entry, enum admin_verb verb, struct audit_act act);
/* Like admin_next, for the lists other than DOMAINS_OWN. */
bool domains_next(const struct state_view *view, struct admin_walk *walk,
                  struct admin_object *object);

bool domains_row_valid(const struct row *row);
/* Gives a row of a backup to the directory. Returns false if it is invalid, or cannot be held. */
bool domains_adopt(const struct state_view *view, uint64_t directory, struct row *row);
/* Ends the verification of each loaded domain that another directory holds. */
void domains_finish_load(struct state_view *view, uint64_t directory);

#endif
