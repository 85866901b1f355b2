/*
 * Reads a page of an overview (protocol/overview.h). Directories with warnings come first, and then
 * the others, both by name. Tokens are in the order of their ids.
 *
 * An unfiltered page is found by rank, so it reads only its own rows and the directories with
 * warnings before it. A search or a selection by marks reads all rows, in slices.
 */
#ifndef ROLLCALL_DIRECTORY_OVERVIEW_WALK_H
#define ROLLCALL_DIRECTORY_OVERVIEW_WALK_H

#include "raft/directory/protocol/overview.h"
#include "raft/directory/store/view.h"

/* All steps of a walk must read the same version. Initialize the fields after `now_ms` to 0. */
struct overview_walk {
    struct overview_query query;
    uint32_t limit; /* how many more items the page may take */
    uint64_t now_ms;
    bool is_past_warned;
    uint64_t rank;  /* of the next row in INDEX_WARNED, and then in the table */
    uint64_t total; /* the number of matches so far */
};

/* Packs the next items, for about WORK_MS. Returns true at the end. */
bool overview_walk_next(const struct state_view *view, struct overview_walk *walk,
                        struct writer *out);

#endif
