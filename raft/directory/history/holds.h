/*
 * Settles what a file's run has held back without that file, from FORMAT_DEFAULTS on.
 *
 * A hold has removals of users, groups and memberships. An "itemized" hold also lists the users
 * whose return, transfer or question waits. Its `held_others` counts whatever the removal of its
 * users does not settle: those three lists, and the memberships of other people.
 *
 *  1. An approval makes the held users due (admin/last_days.h). It needs a complete list of them.
 *  2. A deactivation settles the user's removal, with its memberships, and its transfer. A
 *     reactivation settles its return. A deletion settles all of these, and its question.
 *  3. When no held user and no other person's membership is left, the held groups are empty. They
 *     leave the hold, so that the next file deletes them.
 *  4. The hold ends when nothing is left. One that is not itemized stays until the next file,
 *     because a question may wait in it.
 */
#ifndef ROLLCALL_DIRECTORY_HOLDS_H
#define ROLLCALL_DIRECTORY_HOLDS_H

#include "raft/directory/store/store_private.h"

/* Gives the source the hold of a run's report. An empty report ends the hold. */
void holds_set(struct source_row *source, const struct admin_source *report);
/* Packs the ids of the held users into `out`, or returns why they cannot be approved. */
enum source_refusal holds_put_users(struct writer *out, const struct source_row *source);

enum hold_change { HOLD_DEACTIVATED, HOLD_REACTIVATED, HOLD_DELETED };
/* Call this after a user has changed in that way. It invalidates rows borrowed from the view. */
void holds_follow_user(const struct applying *entry, uint64_t id, enum hold_change change);

#endif
