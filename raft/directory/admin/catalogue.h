/* What lists and deletions of mappings need beyond the steps that all resources share. */
#ifndef ROLLCALL_DIRECTORY_ADMIN_CATALOGUE_H
#define ROLLCALL_DIRECTORY_ADMIN_CATALOGUE_H

#include "raft/directory/admin/query.h"

struct applying;

/* Adds `active_users` to a mapping that admin_next has given. */
void mappings_count_active(const struct state_view *view, struct admin_object *object);
/* Applies the deletion of a mapping that no existing group has. The mapping of a deleted group may
 * still be waiting (roles/waiting.h). */
struct users_answer mappings_delete_waiting(struct applying *entry, uint64_t group);

#endif
