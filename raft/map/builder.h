/*
 * Builds a large map from rows that come in any order. The caller fills one batch (batch.h), while
 * a background job sorts the previous batch and inserts it. Nobody can read the rows until
 * map_builder_finish, so no result depends on when the job runs.
 *
 * A zeroed builder is empty, and has no background.
 */
#ifndef ROLLCALL_MAP_BUILDER_H
#define ROLLCALL_MAP_BUILDER_H

#include "raft/base/background.h"
#include "raft/map/batch.h"

struct map_builder {
    /* The owner may set these two in an empty builder. Several builders can share a background. */
    struct background *background;
    bool unhashed; /* as in the map that will get the rows */

    uint64_t added;
    struct map_batch filling;
    struct map_builder_job *job; /* nullptr until the first batch is handed over */
};

/* Copies a row, which may be a repeated one. The call may wait for the insertion of one batch. */
void map_builder_add(struct map_builder *builder, struct map_row row);

/*
 * Moves the rows into `map`, and leaves the builder empty. The rows that `map` already has are
 * copied, so the call takes time for each. Returns false if a key came with two different values.
 */
[[nodiscard]] bool map_builder_finish(struct map_builder *builder, struct map *map);

/* Waits for the job, and discards all rows. */
void map_builder_drop(struct map_builder *builder);

#endif
