/*
 * The results of sign-ins in a directory that matches by externalId, from FORMAT_EVIDENCE on. A
 * sign-in is "found" if its key belongs to a user, and is otherwise a "miss". The profile has the
 * last time of each.
 *
 * A sign-in may come with the person's email as a hint. TABLE_MISSES keeps the latest misses in
 * which that email belongs to a user, because they suggest that the user's key is wrong. From
 * FORMAT_REPORTS on, it also keeps the latest "reports": sign-ins that the application reported as
 * failed for another reason (enum miss_reason).
 */
#ifndef ROLLCALL_DIRECTORY_SIGN_INS_H
#define ROLLCALL_DIRECTORY_SIGN_INS_H

#include "raft/directory/store/view.h"

/* A successful sign-in shows that the keys (externalIds) are set up correctly. So failed lookups
 * before it, or within this time after it, do not count towards a warning. */
#define SIGN_INS_TRUST_MS (UINT64_C(24) * 3600 * 1000)
/* The warning `sign_ins` begins when the application has reported failed sign-ins of this many
 * active users. */
#define SIGN_INS_REPORTED_USERS 3u

struct sign_ins_reports {
    uint64_t users;
    uint64_t reason; /* the enum miss_reason of the latest counted report, or 0 */
};

struct applying;

void sign_ins_take(struct applying *entry, struct directory_row *directory, struct sign_in note);
/* Forgets the sign-ins of the entry's directory, including those that workers have yet to
 * report. */
void sign_ins_clear(struct applying *entry);
/* Deletes the misses that have this user's id, or a key from `document`, which may be empty. */
void sign_ins_erase(struct applying *entry, uint64_t id, struct bytes document);
/* These dismiss the stored misses or reports, which stay listed but no longer cause a warning. */
void sign_ins_dismiss_keys(struct state_view *view, uint64_t directory);
void sign_ins_dismiss_reports(struct state_view *view, uint64_t directory);

/* Counts the users whom a sign-in failed to find. A user counts only if it is active, has an
 * externalId, and would still be missed by the same lookup. */
uint64_t sign_ins_count_missed(const struct state_view *view, const struct profile_row *profile);
/* Counts the active users for whom the application has reported a failed sign-in since the last
 * successful sign-in of anybody in the directory. Dismissed reports are not counted. */
struct sign_ins_reports sign_ins_count_reports(const struct state_view *view,
                                               const struct profile_row *profile);
/* Packs all misses (put_sign_in), newest first. */
void sign_ins_list(const struct state_view *view, uint64_t directory, struct writer *out);
bool sign_ins_row_valid(const struct miss_row *miss);

#endif
