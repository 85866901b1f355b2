#include "raft/map/builder.h"

#include <stdlib.h>

/* A batch is handed over when it has a sixteenth of all rows so far, or is full. So the batches
 * take little memory beside the map, and the small states of the simulator have several batches
 * too. */
#define ROWS_PER_BATCHED 16u
#define BATCH_ROWS_MIN   64u

/* A running job owns this struct, and touches nothing else. */
struct map_builder_job {
    struct map_batch batch;
    struct map map;
    bool has_conflict;
};

static void put_rows(void *context, const struct map_row *rows, size_t count)
{
    struct map_builder_job *job = context;
    if (!map_put_all(&job->map, rows, count))
        job->has_conflict = true;
}

static void insert_batch(void *context)
{
    struct map_builder_job *job = context;
    map_batch_drain(&job->batch, put_rows, job);
}

/* Waits for the previous batch, and makes the one that was being filled the job's. */
static struct map_builder_job *next_job(struct map_builder *builder)
{
    background_wait(builder->background);
    if (builder->job == nullptr) {
        builder->job = calloc(1, sizeof(*builder->job));
        assert(builder->job != nullptr && "out of memory");
        builder->job->map.unhashed = builder->unhashed;
    }
    assert(builder->job->batch.count == 0);
    builder->job->batch = builder->filling;
    builder->filling = (struct map_batch){0};
    return builder->job;
}

void map_builder_add(struct map_builder *builder, struct map_row row)
{
    builder->added++;
    bool is_full = map_batch_add(&builder->filling, row);
    if (is_full || builder->filling.count >= BATCH_ROWS_MIN + builder->added / ROWS_PER_BATCHED)
        background_start(builder->background, insert_batch, next_job(builder));
}

bool map_builder_finish(struct map_builder *builder, struct map *map)
{
    assert(builder->unhashed == map->unhashed);
    if (builder->added == 0)
        return true;
    struct map_cursor cursor;
    map_seek(&cursor, map, (struct map_range){0, map->count});
    for (struct map_row row; map_next(&cursor, &row);)
        map_builder_add(builder, row);
    struct map_builder_job *job = next_job(builder);
    insert_batch(job);
    bool agrees = !job->has_conflict;
    map_drop(map);
    *map = map_pin(&job->map);
    map_builder_drop(builder);
    return agrees;
}

void map_builder_drop(struct map_builder *builder)
{
    if (builder->job != nullptr) {
        background_wait(builder->background);
        map_drop(&builder->job->map);
    }
    free(builder->job);
    builder->job = nullptr;
    builder->added = 0;
    map_batch_drop(&builder->filling);
}
