/* Applies administrative commands, such as those on directories, tokens and roles. Their answers
 * may point into the state's rows. This header is private to raft/directory. */
#ifndef ROLLCALL_DIRECTORY_ADMIN_PRIVATE_H
#define ROLLCALL_DIRECTORY_ADMIN_PRIVATE_H

#include "raft/directory/admin/query.h"
#include "raft/directory/store/store_private.h"

struct users_answer admin_apply(struct applying *entry);

void directory_put(struct state_view *view, const struct directory_row *directory);
/* Completes the row of a new directory. If a deleted directory had the same name, the new one
 * continues its ids and sequence numbers. */
void directory_begin(const struct applying *entry, struct directory_row *directory,
                     uint64_t number);
/* Updates two flags of the profile. `never_live` is cleared when the directory goes live. From then
 * on, `has_roles` is set as soon as the directory has a mapping, a rule or a default role. */
void directory_settle_roles(const struct state_view *view, struct profile_row *profile);
struct users_answer directory_prepare(struct applying *entry, struct admin_change *change);
/* Prepares for a new identity provider: removes the externalId of every user and group, and starts
 * a rehearsal, during which the directory is not live. Unless the change has `is_of_ctl`, it also
 * revokes the directory's `write` tokens. */
struct users_answer directory_release(struct applying *entry, struct admin_change *change);
/* Ends a former customer's provisioning: revokes the directory's `write` tokens and set-up links,
 * disconnects its source, and ends what reported the provider's failures. Users and groups stay. */
struct users_answer directory_close(struct applying *entry, struct admin_change *change);
struct users_answer directory_sweep(struct applying *entry);

bool tokens_find_revoked(const struct state_view *view, struct bytes hash,
                         struct revoked_row *ret_revoked);
struct admin_object tokens_describe(const struct state_view *view, const struct row *row);
/* Returns the lowest id above `after` of a token that is bound to this directory, or 0. */
uint64_t tokens_next_bound(const struct state_view *view, struct bytes directory, uint64_t after);
struct users_answer tokens_prepare(struct applying *entry, struct admin_change *change);
/* When the creation of a token is retried with a new secret, adds that secret to token `id`. */
struct users_answer tokens_add_secret(struct applying *entry, uint64_t id);
struct users_answer tokens_exchange(struct applying *entry);
/* Revokes the tokens of this role that are bound to the directory, each as a DELETE would. */
void tokens_revoke_role(struct applying *entry, struct bytes directory, enum token_role role);
void tokens_revoke_bound(struct state_view *view, struct bytes directory);

struct admin_object catalogue_describe(const struct state_view *view, const struct row *row);
struct users_answer catalogue_prepare(struct applying *entry, struct admin_change *change);
struct users_answer catalogue_prepare_own(struct applying *entry, struct admin_change *change);
/* Checks a custom role that is loaded from a backup. Returns true if its fields are valid, its slot
 * (its bit in role masks) is unused, and the directory has room for it. */
bool catalogue_takes_own(const struct state_view *view, const struct row *row);
/* If one of `roles` does not exist for the directory, sets the refusal and returns true. */
bool catalogue_lacks(const struct state_view *view, uint64_t directory, struct bytes roles,
                     struct users_answer *ret_refusal);
struct admin_object mappings_describe(const struct state_view *view, const struct row *row);
struct users_answer mappings_prepare(struct applying *entry, struct admin_change *change);

struct users_answer directory_load(struct applying *entry, struct admin_change *change);
/* Cancels the move of a directory to another cluster. Unfreezes the directory, raises its event
 * sequence numbers, and adds an EVENT_DIRECTORY_LOADED, as loading it from a backup would. */
struct users_answer directory_reclaim(struct applying *entry, struct admin_change *change);
struct users_answer directory_load_rows(struct applying *entry);

#endif
