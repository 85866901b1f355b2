/*
 * Scrubbing: what is durable is read again, past the page cache, and judged as when the log is
 * opened. Reading is done off the loop; what is damaged is repaired or remembered on the loop,
 * where nobody else repairs at the same time.
 */
#include "raft/wal/state.h"
#include "raft/wal/walk.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* The most that is read at once to find the end of a stretch's last block. */
#define STEP_BYTES_MAX (32u << 10)

/* Of a segment, from the beginning of a block on. */
struct stretch {
    struct disk *disk;
    struct wal_walk walk; /* goes from block to block */
    uint64_t end;         /* sequence of the last record that may be looked at */
    size_t wanted;        /* bytes to be read; of the last block, all */
    uint8_t *memory;
    size_t room;
    struct wal_patches patches;
    struct wal_lost_payload *lost_payload;
    size_t lost, lost_room;
    struct wal_scrubbed found;
};

struct wal_scrub_job {
    struct job job;
    struct wal *wal;
    struct stretch stretch;
};

static void first_damage(struct stretch *stretch, uint64_t offset)
{
    if (stretch->found.damaged + stretch->found.unknown == 0) {
        stretch->found.segment = stretch->walk.segment;
        stretch->found.offset = offset;
    }
}

static void add_lost(struct stretch *stretch, const struct wal_found *found)
{
    if (stretch->lost == stretch->lost_room) {
        size_t room = stretch->lost_room == 0 ? 16 : 2 * stretch->lost_room;
        struct wal_lost_payload *larger = realloc(stretch->lost_payload, room * sizeof(*larger));
        if (larger == nullptr) {
            stretch->found.error = -ENOMEM;
            return;
        }
        stretch->lost_payload = larger;
        stretch->lost_room = room;
    }
    stretch->lost_payload[stretch->lost++] =
        wal_lost_payload_of(&found->record, stretch->walk.segment, found->offset);
}

/* Appends up to so many bytes of the segment to those in memory. */
static int read_more(struct stretch *stretch, size_t bytes)
{
    struct wal_walk *walk = &stretch->walk;
    struct disk *disk = stretch->disk;
    uint64_t size = 0, offset = walk->base + walk->len;
    uint8_t *to = stretch->memory + walk->len;
    int file;
    /* Only whole sectors can be read past the page cache. */
    bytes = (size_t)wal_sector_after(bytes);
    bytes = bytes < stretch->room - walk->len ? bytes : stretch->room - walk->len;
    int result = wal_segment_open(disk, walk->segment, &file);
    if (result != 0)
        return result;
    disk->ops->go_direct(disk, file);
    result = disk->ops->size(disk, file, &size);
    uint64_t there = size > offset ? size - offset : 0;
    size_t len = there < bytes ? (size_t)there : bytes;
    if (result == 0 && len > 0)
        result = wal_segment_load(disk, file, offset, to, len);
    (void)!disk->ops->close(disk, file);
    memset(to + len, 0, bytes - len);
    walk->len += bytes;
    stretch->found.read_bytes += len;
    return result == -EIO ? 0 : result; /* then it is zeros, and unknown */
}

/* A record that is not yet whole in memory looks like damage. So damage counts only once as much
 * has been read as the largest block could need. */
static bool peek(struct stretch *stretch, struct wal_found *ret_found)
{
    for (size_t step = DISK_SECTOR_BYTES; stretch->found.error == 0;) {
        bool is_known = wal_walk_peek(&stretch->walk, ret_found) == WAL_STEP_RECORD;
        if ((is_known && !ret_found->head_damaged) || stretch->walk.len == stretch->room)
            return is_known;
        stretch->found.error = read_more(stretch, step);
        step = step < STEP_BYTES_MAX ? 2 * step : step;
    }
    return false;
}

/* One block; false when it cannot be read, or is not all known. */
static bool walk_block(struct stretch *stretch)
{
    struct wal_walk *walk = &stretch->walk;
    do {
        struct wal_found found;
        if (!peek(stretch, &found))
            return false;
        bool owner = found.record.type == RECORD_SEGMENT && found.payload_damaged;
        bool lost = found.record.type == RECORD_ENTRY && found.payload_damaged;
        if (found.head_damaged || owner || lost) {
            first_damage(stretch, found.offset);
            stretch->found.damaged++;
        }
        stretch->found.repaired += found.head_damaged || owner;
        if (lost)
            add_lost(stretch, &found);
        wal_walk_take(walk, &found, &stretch->patches);
    } while (walk->count > 0 && walk->tail.sequence < stretch->end);
    return true;
}

static void run_stretch(struct stretch *stretch)
{
    struct wal_walk *walk = &stretch->walk;
    uint64_t first = walk->offset;
    walk->heads = malloc(WAL_HEADS_BYTES_MAX);
    void *memory = nullptr;
    walk->base = walk->offset;
    uint64_t left = walk->size - walk->base;
    uint64_t most = wal_sector_after(stretch->wanted) + WAL_BATCH_BYTES_MAX;
    stretch->room = (size_t)(left < most ? left : most);
    if (walk->heads == nullptr || posix_memalign(&memory, 4096, stretch->room) != 0) {
        stretch->found.error = -ENOMEM;
        return;
    }
    walk->bytes = stretch->memory = memory;
    stretch->found.error = read_more(stretch, stretch->wanted);
    while (stretch->found.error == 0 && walk->tail.sequence < stretch->end &&
           walk->offset - first < stretch->wanted) {
        if (!walk_block(stretch) && stretch->found.error == 0) {
            first_damage(stretch, walk->offset);
            stretch->found.unknown++;
            break;
        }
    }
    stretch->found.bytes = walk->offset - first;
    if (stretch->patches.out_of_memory)
        stretch->found.error = -ENOMEM;
}

static void stretch_done(struct stretch *stretch)
{
    free(stretch->memory);
    free(stretch->walk.heads);
    free(stretch->lost_payload);
    free(stretch->patches.at);
}

/* Segment i from `offset` on, where the tail is `tail`. */
static struct stretch begin_stretch(const struct wal *wal, uint32_t i, uint64_t offset,
                                    const struct wal_tail *tail, size_t wanted)
{
    const struct wal_segment *segment = &wal->map.segment[i];
    return (struct stretch){
        .disk = wal->disk,
        .walk = {.owner = wal->owner,
                 .segment = segment->number,
                 .size = segment->size,
                 .tail = *tail,
                 .offset = offset},
        .end = wal_map_synced(&wal->map, i),
        .wanted = wanted,
    };
}

/* --- what was found --------------------------------------------------------------------------- */

static bool is_there(const struct wal_map *map, uint64_t segment)
{
    return segment >= map->segment[0].number && segment < wal_map_next(map);
}

/* It may have been repaired, or truncated, since it was read. */
static bool still_damaged(const struct wal *wal, const struct wal_lost_payload *lost)
{
    if (wal_map_is_superseded(&wal->map, lost->sequence, lost->index))
        return false;
    struct record record = {.length = lost->length, .payload_crc = lost->payload_crc};
    uint64_t offset = lost->offset + RECORD_HEADER_BYTES, before = offset % DISK_SECTOR_BYTES;
    size_t len = (size_t)wal_sector_after(before + record.length);
    uint8_t *bytes = aligned_alloc(DISK_SECTOR_BYTES, len + DISK_SECTOR_BYTES);
    int file, result = bytes != nullptr ? wal_patch_open(wal->disk, lost->segment, &file) : -ENOMEM;
    if (result == 0) {
        result = wal->disk->ops->read(wal->disk, file, offset - before, bytes, len);
        (void)!wal->disk->ops->close(wal->disk, file);
    }
    bool good = result == 0 && record_is_payload(&record, bytes_of(bytes + before, record.length));
    free(bytes);
    return !good;
}

static void act_upon(struct wal *wal, struct stretch *stretch)
{
    struct wal_scrubbed *found = &stretch->found;
    if (found->error != 0 || !is_there(&wal->map, stretch->walk.segment)) {
        found->error = is_there(&wal->map, stretch->walk.segment) ? found->error : 0;
        return;
    }
    if (stretch->patches.count > 0)
        found->error = wal_patches_apply(wal->disk, &stretch->patches);
    if (found->error != 0) { /* whoever reads may pass over an error; over this one nobody may */
        wal_fail(wal, "repairing the log", found->error);
        return;
    }
    for (size_t i = 0; i < stretch->lost; i++) {
        if (still_damaged(wal, &stretch->lost_payload[i])) {
            bool kept = wal_map_add_lost(&wal->map, &stretch->lost_payload[i]);
            found->lost_payloads += kept;
            found->unknown += !kept;
        }
    }
}

int wal_examine(struct wal *wal, uint32_t i, bool *ret_repaired)
{
    const struct wal_segment *segment = &wal->map.segment[i];
    struct stretch stretch = begin_stretch(wal, i, 0, &segment->before, (size_t)segment->size);
    run_stretch(&stretch);
    act_upon(wal, &stretch);
    int error = stretch.found.error;
    *ret_repaired = stretch.found.repaired > 0;
    stretch_done(&stretch);
    return error;
}

/* --- in stretches ----------------------------------------------------------------------------- */

/* From where wal->scrub_… say on, or from the segment after it. */
static struct stretch next_stretch(const struct wal *wal, size_t wanted)
{
    const struct wal_map *map = &wal->map;
    uint32_t i = 0;
    while (i < map->segments && map->segment[i].number != wal->scrub_segment)
        i++;
    bool there = i < map->segments;
    bool inside = there && wal->scrub_offset > 0 &&
                  wal->scrub_tail.sequence >= map->segment[i].before.sequence;
    if (inside && wal->scrub_tail.sequence < wal_map_synced(map, i))
        return begin_stretch(wal, i, wal->scrub_offset, &wal->scrub_tail, wanted);
    if (inside)
        i++;
    if (!there || i == map->segments || map->segment[i].before.sequence >= map->synced)
        i = 0;
    return begin_stretch(wal, i, 0, &map->segment[i].before, wanted);
}

static void scrub_run(struct job *job)
{
    run_stretch(&CONTAINER_OF(job, struct wal_scrub_job, job)->stretch);
}

static void scrub_done(struct job *job)
{
    struct wal_scrub_job *scrub = CONTAINER_OF(job, struct wal_scrub_job, job);
    struct wal *wal = scrub->wal;
    struct stretch *stretch = &scrub->stretch;
    act_upon(wal, stretch);
    wal->scrub_segment = stretch->walk.segment;
    wal->scrub_offset = stretch->walk.offset;
    wal->scrub_tail = stretch->walk.tail;
    if (stretch->found.unknown > 0 || stretch->walk.count > 0)
        wal->scrub_segment++; /* what comes after in this one is not known, either */
    struct wal_scrubbed found = stretch->found;
    struct wal_walk next = next_stretch(wal, 0).walk;
    found.ends_pass = next.offset == 0 && next.segment <= stretch->walk.segment;
    if (found.ends_pass) /* The next pass begins with the oldest, even if the log grows first. */
        wal->scrub_segment = 0;
    wal->scrub = nullptr;
    stretch_done(stretch);
    free(scrub);
    if (wal->options.on_scrubbed != nullptr && !wal->failed)
        wal->options.on_scrubbed(wal->options.context, &found);
}

void wal_scrub(struct wal *wal, size_t bytes)
{
    if (wal->scrub != nullptr || wal->failed ||
        wal->map.synced <= wal->map.segment[0].before.sequence)
        return;
    struct wal_scrub_job *scrub = calloc(1, sizeof(*scrub));
    if (scrub == nullptr)
        return;
    scrub->job = (struct job){.run = scrub_run, .done = scrub_done};
    scrub->wal = wal;
    scrub->stretch = next_stretch(wal, bytes);
    wal->scrub = scrub;
    wal->options.runner->submit(wal->options.runner, RUNNER_HOUSEKEEPING, &scrub->job);
}
