/* Making the next segment before it is needed, and removing the oldest ones. */
#include "raft/wal/state.h"

#include <errno.h>

/* False when there is nothing to be made. */
static bool begin_making(struct wal *wal)
{
    if (wal->next_state != WAL_NEXT_NONE || wal->failed || wal->map.segments == WAL_SEGMENTS_MAX)
        return false;
    wal->next_state = WAL_NEXT_BEING_MADE;
    wal->make = (struct wal_make_job){
        .generation = wal->map.tail.generation,
        .number = wal_map_next(&wal->map),
    };
    return true;
}

static void make_run(struct job *job)
{
    struct wal *wal = CONTAINER_OF(job, struct wal, make.job);
    wal->make.error = wal_segment_make(wal->disk, wal->make.generation, wal->make.number,
                                       wal->options.segment_bytes, &wal->make.file);
}

/* No room is no failure: nothing was promised yet. It is tried again, see wal_tick. */
static int end_making(struct wal *wal)
{
    int error = wal->make.error;
    assert(wal->next_state == WAL_NEXT_BEING_MADE);
    wal->next_state = error == 0 ? WAL_NEXT_READY : WAL_NEXT_NONE;
    wal->full = error == -ENOSPC || error == -EDQUOT;
    return wal->full ? 0 : error;
}

static void make_done(struct job *job)
{
    struct wal *wal = CONTAINER_OF(job, struct wal, make.job);
    int error = end_making(wal);
    if (error != 0)
        wal_fail(wal, "making a segment", error);
}

void wal_prepare(struct wal *wal)
{
    if (!begin_making(wal))
        return;
    wal->make.job = (struct job){.run = make_run, .done = make_done};
    wal->options.runner->submit(wal->options.runner, RUNNER_HOUSEKEEPING, &wal->make.job);
}

int wal_prepare_now(struct wal *wal)
{
    if (!begin_making(wal))
        return 0;
    make_run(&wal->make.job);
    return end_making(wal);
}

void wal_tick(struct wal *wal)
{
    wal_prepare(wal);
}

uint64_t wal_disk_bytes(const struct wal *wal)
{
    uint64_t sum = wal->next_state == WAL_NEXT_READY ? wal->options.segment_bytes : 0;
    for (uint32_t i = 0; i < wal->map.segments; i++)
        sum += wal->map.segment[i].size;
    return sum;
}

/* Oldest first, each made durable before the next: a crash leaves none missing in between. */
static void remove_run(struct job *job)
{
    struct wal *wal = CONTAINER_OF(job, struct wal, remove.job);
    struct wal_remove_job *remove = &wal->remove;
    for (uint64_t number = remove->first; number <= remove->last && remove->error == 0; number++)
        remove->error = wal_segment_remove(wal->disk, number);
}

static void remove_done(struct job *job)
{
    struct wal *wal = CONTAINER_OF(job, struct wal, remove.job);
    wal->removing = false;
    if (wal->remove.error != 0)
        wal_fail(wal, "removing a segment", wal->remove.error);
}

/*
 * Returns true if segment i has no live entry after `index`. An idle log may never reach the index
 * of a truncated entry again, so these do not count once their truncation is durable.
 */
static bool is_spent(const struct wal_map *map, uint32_t i, raft_index index)
{
    const struct wal_tail *end = wal_map_after(map, i);
    return !index_less(index, index_min(end->highest, end->last)) ||
           (map->synced == map->tail.sequence && !index_less(index, map->tail.last));
}

void wal_compact(struct wal *wal, raft_index index)
{
    struct wal_map *map = &wal->map;
    uint32_t gone = 0; /* what is left must begin with something that is durable */
    while (gone + 1 < map->segments && is_spent(map, gone, index) &&
           wal_map_after(map, gone)->sequence < map->synced)
        gone++;
    if (gone == 0 || wal->removing || wal->failed)
        return;
    wal->removing = true;
    wal->remove = (struct wal_remove_job){
        .job = {.run = remove_run, .done = remove_done},
        .first = map->segment[0].number,
        .last = map->segment[gone - 1].number,
    };
    wal_map_remove(map, gone);
    wal->options.runner->submit(wal->options.runner, RUNNER_HOUSEKEEPING, &wal->remove.job);
}

bool wal_has_records_before(const struct wal *wal, raft_index index)
{
    return index_less(wal->map.segment[0].before.last, index) || wal->map.truncations > 0;
}

bool wal_is_removed(const struct wal *wal, uint64_t segment)
{
    return wal->map.segment[0].number > segment && !wal->removing;
}
