/* Functions that keep the roles of users up to date. Only raft/directory may include this file. */
#ifndef ROLLCALL_DIRECTORY_ROLES_PRIVATE_H
#define ROLLCALL_DIRECTORY_ROLES_PRIVATE_H

#include "raft/directory/roles/roles.h"
#include "raft/directory/store/store_private.h"

/* --- roles.c ---------------------------------------------------------------------------------- */

/* Converts role names to a mask. It ignores names that are neither common roles nor custom roles of
 * the directory. */
struct role_mask roles_mask(const struct state_view *view, uint64_t directory, struct bytes names);
/* Returns the roles of the rules that apply to a user. */
struct role_mask roles_mask_of_rules(const struct state_view *view, const struct user_row *user);
/* Returns the mask of a default role. A default role is never a custom role, so its bit is in the
 * first 64-bit word. */
uint64_t roles_default_mask(const struct state_view *view, struct bytes name);
/* Returns the name of the directory's custom role in this slot, or empty bytes. */
struct bytes roles_own_name(const struct state_view *view, uint64_t directory, uint64_t slot);
/* Returns true if the directory uses the role. A deleted group's mapping (waiting.h) does not
 * count. */
bool roles_is_used(const struct state_view *view, uint64_t directory, struct bytes name);
/* Writes the sorted names of the mask's roles, at most ROLE_HELD_BYTES_MAX bytes, and returns
 * them. */
struct bytes roles_put_names(struct writer *out, const struct state_view *view, uint64_t directory,
                             struct role_mask mask);
/* If an administrative command may enable or change a directory's roles, returns the directory's
 * name. Otherwise it returns empty bytes. */
struct bytes roles_directory_of(const struct users_command *command);

/* Returns the roles that a user with this role mask has (rule 2 of roles.h). */
static inline struct role_mask roles_held(bool is_active, struct role_mask mask,
                                          uint64_t default_mask)
{
    return !is_active            ? ROLE_MASK_NONE
           : role_mask_any(mask) ? mask
                                 : (struct role_mask){{default_mask}};
}

/* --- nesting.c -------------------------------------------------------------------------------- */

struct nesting *nesting_new(struct state *state, uint64_t directory);
void nesting_free(struct nesting *nesting); /* It accepts nullptr. */
/* Takes one step of updating the role masks of groups with pending changes, and of their subgroups.
 * The affected users get pending changes in turn. Returns false if nothing was left. */
bool nesting_next(struct nesting *nesting);

/* --- update.c --------------------------------------------------------------------------------- */

/* After a command, begins to update the role masks (rule 3 of roles.h). It sets `state->roles` if
 * there is work. */
void roles_begin(struct applying *entry);
/* Continues the update for about `budget` of work. Returns true when nothing is left. */
bool roles_continue(struct applying *entry, uint64_t budget);
/* Frees an entry's pending changes and unfinished work. */
void roles_end(struct state *state);

/* --- losses.c --------------------------------------------------------------------------------- */

/* How a log entry has changed an active user's roles. `mapped` has the roles that mappings and
 * rules now give the user. `held` is the same, or the default role if `mapped` is empty. */
struct roles_change {
    struct role_mask taken, gained, held, mapped;
    bool had_mapped_role;
};
void losses_record(struct applying *entry, uint64_t id, struct roles_change change);
/* Forgets the losses of a user who was deactivated or reactivated. */
void losses_forget_user(struct applying *entry, uint64_t id);
/* Updates the profile's `lost_*` fields at the end of a log entry. `lost_roles` may then point into
 * `names`. */
void losses_settle(const struct applying *entry, struct profile_row *profile, struct writer *names);
/* Re-evaluates and stores a directory's `roles_lost` warning, if it has one. Unlike losses_settle,
 * it works on any directory, for example on each one after a common role is deleted. */
void losses_review(struct state_view *view, uint64_t directory, uint64_t now_ms);
void losses_dismiss(struct profile_row *profile, uint64_t now_ms);

/* A walk over the users who have lost roles, after a role is deleted. It covers one directory for a
 * custom role, and all directories for a common role. */
struct losses_walk {
    uint64_t slot;                   /* the deleted role's bit in role masks */
    uint64_t directory, lost_ms, id; /* the last key of INDEX_LOST_ROLES that was passed */
};
/* Removes the deleted role from the next user's lost roles. Returns false if no user was left. */
bool losses_forget_next(struct applying *entry, struct losses_walk *walk);
/* These count the active users who have lost roles. */
uint64_t losses_count(const struct state_view *view, uint64_t directory, uint64_t from_ms);
uint64_t losses_count_all(const struct state_view *view);

/* --- estimate.c ------------------------------------------------------------------------------- */

struct roles_estimate {
    uint64_t work;
    bool may_exceed; /* The real work may be far greater, and need several time slices. */
};
/* Estimates the work of updating the role masks after a command, from a bounded sample of rows. */
struct roles_estimate roles_estimate(const struct state_view *view,
                                     const struct users_command *command);

#endif
