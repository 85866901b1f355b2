/* Keeping the roles of users up to date. It is for raft/directory only. */
#ifndef ROLLCALL_DIRECTORY_ROLES_PRIVATE_H
#define ROLLCALL_DIRECTORY_ROLES_PRIVATE_H

#include "raft/directory/roles/roles.h"
#include "raft/directory/store/store_private.h"

/* --- roles.c ---------------------------------------------------------------------------------- */

/* Leaves out the names that are neither common roles nor the directory's own. */
struct role_mask roles_mask(const struct state_view *view, uint64_t directory, struct bytes names);
/* Returns the roles of the rules that apply to a user. */
struct role_mask roles_mask_of_rules(const struct state_view *view, const struct user_row *user);
/* Returns the first word of the mask of a default role, which is a common one. */
uint64_t roles_default_mask(const struct state_view *view, struct bytes name);
/* Returns the name of the directory's own role in this slot, or nothing. */
struct bytes roles_own_name(const struct state_view *view, uint64_t directory, uint64_t slot);
/* Returns true if the directory gives the role. A waiting mapping does not count. */
bool roles_is_used(const struct state_view *view, uint64_t directory, struct bytes name);
/* Returns what it has written, which is at most ROLE_HELD_BYTES_MAX. */
struct bytes roles_put_names(struct writer *out, const struct state_view *view, uint64_t directory,
                             struct role_mask mask);
/* Returns the name of the directory whose roles a command may begin or set, or nothing. */
struct bytes roles_directory_of(const struct users_command *command);

/* Rule 2. */
static inline struct role_mask roles_held(bool is_active, struct role_mask mask,
                                          uint64_t default_mask)
{
    return !is_active            ? ROLE_MASK_NONE
           : role_mask_any(mask) ? mask
                                 : (struct role_mask){{default_mask}};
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

/* What an entry has done to an active user. Only `held` counts a role given by default. */
struct roles_change {
    struct role_mask taken, gained, held, mapped;
    bool had_mapped_role;
};
void losses_record(struct applying *entry, uint64_t id, struct roles_change change);
/* Forgets the losses of a user who was deactivated or reactivated. */
void losses_forget_user(struct applying *entry, uint64_t id);
/* Updates the columns `lost_*` at the end of an entry. They may then borrow from `names`. */
void losses_settle(const struct applying *entry, struct profile_row *profile, struct writer *names);
/* Decides anew about a stored warning, in a directory that the entry does not write. */
void losses_review(struct state_view *view, uint64_t directory, uint64_t now_ms);
void losses_dismiss(struct profile_row *profile, uint64_t now_ms);

/* A walk over the users with losses: in one directory for its own role, and otherwise in all. */
struct losses_walk {
    uint64_t slot;                   /* of the deleted role */
    uint64_t directory, lost_ms, id; /* the last key of INDEX_LOST_ROLES that was passed */
};
/* Takes the role out of the next user's losses. Returns false if nobody was left. */
bool losses_forget_next(struct applying *entry, struct losses_walk *walk);
/* These count the active users with losses. */
uint64_t losses_count(const struct state_view *view, uint64_t directory, uint64_t from_ms);
uint64_t losses_count_all(const struct state_view *view);

/* --- estimate.c ------------------------------------------------------------------------------- */

struct roles_estimate {
    uint64_t work;
    bool may_exceed; /* The work may be far more, so the entry must be ready for slices. */
};
/* Estimates the work of rule 3 for a command, from a bounded sample of this version. */
struct roles_estimate roles_estimate(const struct state_view *view,
                                     const struct users_command *command);

#endif
