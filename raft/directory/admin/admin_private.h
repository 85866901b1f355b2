/* The commands on directories and tokens, whose answers may borrow from the view. It is for
 * raft/directory only. */
#ifndef ROLLCALL_DIRECTORY_ADMIN_PRIVATE_H
#define ROLLCALL_DIRECTORY_ADMIN_PRIVATE_H

#include "raft/directory/admin/query.h"
#include "raft/directory/store/store_private.h"

void directory_put(struct state_view *view, const struct directory_row *directory);
/* Returns the row for a new directory, which continues the ids of a removed one of its name. */
struct directory_row directory_successor(const struct applying *entry, struct bytes name,
                                         uint64_t number);
struct users_answer directory_configure(struct applying *entry, struct users_configure wanted);
struct users_answer directory_remove(struct applying *entry);
struct users_answer directory_sweep(struct applying *entry);

/* Does what tokens_authorize does by the log's time, and also holds a set-up link to its limits. */
enum denial tokens_authorize_command(const struct state_view *view,
                                     const struct users_command *command, struct grant *ret_grant);
struct users_answer tokens_add(struct applying *entry);
/* Gives the secret of an ADD_TOKEN to the token with this id. */
struct users_answer tokens_add_secret(struct applying *entry, uint64_t id);
struct users_answer tokens_exchange(struct applying *entry);
struct users_answer tokens_revoke(struct applying *entry);
void tokens_revoke_bound(struct state_view *view, struct bytes directory);

struct users_answer directory_load(struct applying *entry);
struct users_answer directory_load_rows(struct applying *entry);

#endif
