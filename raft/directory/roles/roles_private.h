/* Keeping the roles of users up to date. It is for raft/directory only. */
#ifndef ROLLCALL_DIRECTORY_ROLES_PRIVATE_H
#define ROLLCALL_DIRECTORY_ROLES_PRIVATE_H

#include "raft/directory/roles/roles.h"
#include "raft/directory/store/store_private.h"

/* --- roles.c ---------------------------------------------------------------------------------- */

uint64_t roles_mask(const struct state_view *view, struct bytes names);
/* Returns what it has written. */
struct bytes roles_put_names(struct writer *out, const struct state_view *view, uint64_t mask);
/* Returns the name of the directory whose roles a command may begin or set, or nothing. */
struct bytes roles_directory_of(const struct users_command *command);

/* Rule 2. */
static inline uint64_t roles_held(bool is_active, uint64_t mask, uint64_t default_mask)
{
    return !is_active ? 0 : mask != 0 ? mask : default_mask;
}

/* --- nesting.c -------------------------------------------------------------------------------- */

struct nesting *nesting_new(struct state *state, uint64_t directory);
void nesting_free(struct nesting *nesting); /* It accepts NULL. */
/* Takes one step of updating the role masks of the pending groups and of those in them, and of
 * adding pending changes for their users. Returns false if nothing was left. */
bool nesting_next(struct nesting *nesting);

/* --- update.c --------------------------------------------------------------------------------- */

/* Begins rule 3 after a command is carried out. It sets `roles` in the state if there is work. */
void roles_begin(struct applying *entry);
/* Continues that for about `budget` of work. Returns true when nothing is left. */
bool roles_continue(struct applying *entry, uint64_t budget);
/* Frees an entry's pending changes and unfinished work. */
void roles_end(struct state *state);

/* --- losses.c --------------------------------------------------------------------------------- */

/* Records that an active user has lost the roles `taken`, and now has `held`. */
void losses_record(struct applying *entry, uint64_t id, uint64_t taken, uint64_t held);
/* Updates the columns `lost_*` at the end of an entry. They may then borrow from `names`. */
void losses_settle(const struct applying *entry, struct profile_row *profile, struct writer *names);
void losses_dismiss(struct profile_row *profile, uint64_t now_ms);

/* --- estimate.c ------------------------------------------------------------------------------- */

struct roles_estimate {
    uint64_t work;
    bool may_exceed; /* The work may be far more, so the entry must be ready for slices. */
};
/* Estimates the work of rule 3 for a command, from a bounded sample of this version. */
struct roles_estimate roles_estimate(const struct state_view *view,
                                     const struct users_command *command);

#endif
