/*
 * One page of an access review. It lists the active users with their roles and groups, or counts
 * the values that they have for an attribute.
 */
#ifndef ROLLCALL_DIRECTORY_SCIM_REVIEW_WALK_H
#define ROLLCALL_DIRECTORY_SCIM_REVIEW_WALK_H

#include "raft/directory/protocol/review.h"
#include "raft/directory/scim/ancestry.h"

struct review_walk {
    bool counts_values;
    struct bytes text; /* with `counts_values` the attribute; otherwise an optional role filter */
    uint64_t after;    /* the id of the last user that was examined */
    uint32_t limit;

    /* These begin as zeros. */
    enum review_state state; /* The counted values are packed once this is no longer REVIEW_RUNS. */
    uint32_t items, chunks;
    size_t bytes;
    struct ancestry user; /* owned: the user that is partly packed, if `user.count` is not 0 */
    struct map values;    /* owned: the count for each case-folded value */
    uint64_t values_sent;
};

bool review_walk_valid(const struct review_walk *walk);
/* Packs the next chunk in about SELECT_WORK, and returns true if it is the page's last. All calls
 * must read one version, and each needs an empty writer of 64 KiB. */
bool review_walk_next(const struct state_view *view, uint64_t directory, struct review_walk *walk,
                      struct writer *out);
void review_walk_done(struct review_walk *walk);

#endif
