/*
 * Reads a page of an overview (protocol/overview.h). Directories with warnings come first, and then
 * the others, both by name. Tokens are in the order of their ids.
 *
 * An unfiltered page is found by rank, so it reads only its own rows and the directories with
 * warnings before it. A search or a selection by marks reads all rows, in slices. A search for a
 * person makes a few lookups in the indexes of each directory (history/findings.h).
 */
#ifndef ROLLCALL_DIRECTORY_OVERVIEW_WALK_H
#define ROLLCALL_DIRECTORY_OVERVIEW_WALK_H

#include "raft/directory/protocol/overview.h"
#include "raft/directory/store/view.h"

/* The progress of reading one page. Every call of overview_walk_next must get the same version of
 * the state. Initialize the fields after `now_ms` to 0. */
struct overview_walk {
    struct overview_query query;
    uint32_t limit; /* how many more items the page may take */
    uint64_t now_ms;
    bool is_past_warned;
    uint64_t rank;  /* the next position in INDEX_WARNED or, if `is_past_warned`, in the table */
    uint64_t total; /* the number of matches so far */
};

/* Writes the next items of the page to `out`, and stops after about a millisecond of work
 * (WORK_MS). Returns true if the page is complete. */
bool overview_walk_next(const struct state_view *view, struct overview_walk *walk,
                        struct writer *out);

#endif
