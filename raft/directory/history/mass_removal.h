/* The warning `mass_removal`, here called the mark: a directory has lost many of its active users
 * in a short time. */
#ifndef ROLLCALL_DIRECTORY_MASS_REMOVAL_H
#define ROLLCALL_DIRECTORY_MASS_REMOVAL_H

#include "raft/directory/store/view.h"

/* Records a change of a user, after it was made. `now` is nullptr for a deletion. */
void mass_removal_record(struct state_view *view, const struct row *old, const struct row *now,
                         uint64_t now_ms);
/* Ends the directory's warning, if it has one. Past removals do not count towards a new one. */
void mass_removal_dismiss(struct state_view *view, uint64_t directory, uint64_t now_ms);
/* Call this before users are deactivated on purpose. It forgets the recent peak counts of active
 * users, so later losses are measured from a new peak. It does not end an existing warning. */
void mass_removal_restart(struct state_view *view, uint64_t directory);
/* These functions end the warning in `profile`, which the caller then stores. mass_removal_settle
 * does so only if the number of active users has recovered. */
void mass_removal_end(struct profile_row *profile);
void mass_removal_settle(const struct state_view *view, struct profile_row *profile);

/* Returns true if losing `loss` out of `users` users deserves a warning. */
bool mass_removal_is_large(uint64_t loss, uint64_t users);
/* Returns true if enough users have come back to end the warning. `loss` is the number of users
 * that are still missing, and `deepest` is the most that were missing at one time. */
bool mass_removal_is_undone(uint64_t loss, uint64_t deepest);
/* Takes a withdrawn announcement out of the counts since its creation, so that it does not add to
 * the loss of a later removal. */
void mass_removal_discount(struct state_view *view, uint64_t directory, uint64_t created_ms);

#endif
