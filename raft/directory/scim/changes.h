/*
 * The change feed of SCIM users, groups and memberships, for one directory or for all. It follows
 * the rules of the /users feed (store/search.h). Each row appears at its version, which is the
 * index of the log entry that last changed it. An entry changes only one directory, so the version
 * and the feed_step (resource.h) give all changes a total order.
 *
 * The rows of a removed directory, and the memberships of a deleted group, are left out: the
 * tombstone of the directory or group stands for them. If a directory's name is reused, the
 * tombstone precedes all rows of the new directory.
 */
#ifndef ROLLCALL_DIRECTORY_SCIM_CHANGES_H
#define ROLLCALL_DIRECTORY_SCIM_CHANGES_H

#include "raft/directory/store/view.h"

/* A call examines at most this many rows, so a page may be empty although more changes follow. */
#define SCIM_CHANGES_ROWS_MAX 1000u

struct scim_changes {
    const struct directory_row *directory; /* nullptr: all directories */
    struct feed_cursor cursor;             /* all zeros to start from the beginning */
    uint64_t begin;                        /* the log index at which the client began reading */
    uint32_t limit;                        /* 0: no limit */

    /* The output of scim_changes_next. */
    bool last; /* No change follows `cursor`. */
};

/*
 * Packs the next changes (put_feed_item) and moves the cursor past them. `out` needs room for
 * FEED_ITEM_BYTES_MAX. Returns false if the cursor is too old: a tombstone that is newer than both
 * the cursor and `begin` may have expired, so the client could miss a deletion.
 */
[[nodiscard]] bool scim_changes_next(const struct state_view *view, struct scim_changes *feed,
                                     struct writer *out);

#endif
