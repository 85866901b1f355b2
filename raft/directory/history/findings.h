/*
 * The search for a person in one directory, whose results protocol/found.h describes.
 *
 * findings_look_up uses only indexes, so it is cheap enough to run on every directory. It finds the
 * users who have an identifier, and those who had it when they were deleted.
 *
 * findings_scan reads the directory's whole history instead. So it also finds who had the
 * identifier before an update, and a deleted user by its id or by words of its names.
 *
 * Both know of the past only what the documents in events hold. So neither finds a user who was
 * erased, or whose events have expired.
 */
#ifndef ROLLCALL_DIRECTORY_FINDINGS_H
#define ROLLCALL_DIRECTORY_FINDINGS_H

#include "raft/directory/protocol/found.h"
#include "raft/directory/store/view.h"

/* All calls for one search must get the same version of the state. Initialize the fields after
 * `most` to 0. */
struct findings {
    struct bytes text; /* It has 1 to FOUND_TEXT_BYTES_MAX bytes. */
    uint64_t directory;
    uint32_t most; /* from 1 to FOUND_USERS_MAX */

    uint32_t count;
    uint32_t holders; /* The first so many users have the identifier now. */
    uint64_t scanned; /* how many events findings_scan has read */
    struct finding {
        uint64_t id;
        uint64_t sequence; /* of the event that has matched, or 0 for a holder */
    } at[FOUND_USERS_MAX];
};

void findings_look_up(const struct state_view *view, struct findings *findings);
/* Stops after about a millisecond of work (WORK_MS). Returns true if the search is complete. */
bool findings_scan(const struct state_view *view, struct findings *findings);

/* Packs the users: first the holders, and then the others, the latest event first. `out` needs
 * FOUND_USER_BYTES_MAX for each. */
void findings_pack(const struct state_view *view, const struct findings *findings,
                   struct writer *out);

#endif
