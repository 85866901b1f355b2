/* The mark of a directory that has lost many of its active users in a short time. */
#ifndef ROLLCALL_DIRECTORY_MASS_REMOVAL_H
#define ROLLCALL_DIRECTORY_MASS_REMOVAL_H

#include "raft/directory/store/view.h"

/* Records a change of a user, after it was made. `now` is NULL for a deletion. */
void mass_removal_record(struct state_view *view, const struct row *old, const struct row *now,
                         uint64_t now_ms);
/* Ends the directory's mark, if it has one. The removals so far then count for no further mark. */
void mass_removal_dismiss(struct state_view *view, uint64_t directory, uint64_t now_ms);
/* Forgets the recent peaks, before users are deactivated on purpose. A mark stays. */
void mass_removal_restart(struct state_view *view, uint64_t directory);
/* These end the mark in a profile that the caller stores; the second only if the users are back. */
void mass_removal_end(struct profile_row *profile);
void mass_removal_settle(const struct state_view *view, struct profile_row *profile);

/* Returns true if a loss of so many among these users deserves a warning. */
bool mass_removal_is_large(uint64_t loss, uint64_t users);
/* Returns true if so little is left of a loss that those users may be true leavers. */
bool mass_removal_is_undone(uint64_t loss, uint64_t deepest);

#endif
