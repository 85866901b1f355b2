#include "raft/wal/map.h"

#include "raft/base/crc32c.h"

#include <stdlib.h>
#include <string.h>

bool wal_map_init(struct wal_map *ret_map)
{
    *ret_map = (struct wal_map){
        .segment = malloc(WAL_SEGMENTS_MAX * sizeof(struct wal_segment)),
        .truncation = malloc(WAL_TRUNCATIONS_MAX * sizeof(struct wal_truncation)),
        .lost_payload = malloc(WAL_LOST_PAYLOADS_MAX * sizeof(struct wal_lost_payload)),
    };
    return ret_map->segment != nullptr && ret_map->truncation != nullptr &&
           ret_map->lost_payload != nullptr;
}

void wal_map_done(struct wal_map *map)
{
    free(map->segment);
    free(map->truncation);
    free(map->lost_payload);
}

/* --- segments and records --------------------------------------------------------------------- */

struct wal_tail wal_tail_after(struct wal_tail tail, const struct record *record)
{
    tail.sequence = record->sequence;
    tail.chain = record->header_crc;
    switch (record->type) {
    case RECORD_SEGMENT:
        tail.highest = (raft_index){0};
        return tail;
    case RECORD_HEADER_MIRROR:
        return tail;
    case RECORD_ENTRY:
        tail.highest = index_max(tail.highest, record->index);
        tail.last = record->index;
        tail.last_term = record->term;
        return tail;
    case RECORD_RESET:
        tail.last = record->index;
        tail.last_term = record->term;
        return tail;
    case RECORD_TRUNCATE:
        tail.last.n = record->index.n - 1;
        tail.last_term = record->term;
        return tail;
    }
    UNREACHABLE();
}

void wal_map_add_segment(struct wal_map *map, uint64_t number, uint64_t size)
{
    assert(map->segments < WAL_SEGMENTS_MAX);
    map->segment[map->segments++] =
        (struct wal_segment){.number = number, .size = size, .before = map->tail};
}

void wal_map_add(struct wal_map *map, const struct record *record)
{
    map->tail = wal_tail_after(map->tail, record);
    if (record->type != RECORD_TRUNCATE && record->type != RECORD_RESET)
        return;
    assert(map->truncations < WAL_TRUNCATIONS_MAX);
    map->truncation[map->truncations++] = (struct wal_truncation){
        .sequence = record->sequence,
        .first_gone = record->type == RECORD_TRUNCATE ? record->index : (raft_index){0},
    };
}

struct record wal_header_mirror(const struct wal_tail *tail, uint32_t count, const uint8_t *heads)
{
    struct bytes payload = bytes_of(heads, (size_t)count * RECORD_HEADER_BYTES);
    return (struct record){
        .type = RECORD_HEADER_MIRROR,
        .index = tail->last,
        .term = tail->last_term,
        .synced = tail->sequence - count,
        .generation = tail->generation,
        .sequence = tail->sequence + 1,
        .previous_crc = tail->chain,
        .payload = payload,
        .length = (uint32_t)payload.len,
        .payload_crc = crc32c(0, payload),
    };
}

const struct wal_tail *wal_map_after(const struct wal_map *map, uint32_t i)
{
    return i + 1 < map->segments ? &map->segment[i + 1].before : &map->tail;
}

uint64_t wal_map_synced(const struct wal_map *map, uint32_t i)
{
    uint64_t end = wal_map_after(map, i)->sequence;
    return end < map->synced ? end : map->synced;
}

bool wal_map_is_superseded(const struct wal_map *map, uint64_t sequence, raft_index index)
{
    for (uint32_t i = 0; i < map->truncations; i++) {
        const struct wal_truncation *truncation = &map->truncation[i];
        if (truncation->sequence > sequence && !index_less(index, truncation->first_gone))
            return true;
    }
    return false;
}

void wal_map_remove(struct wal_map *map, uint32_t count)
{
    uint32_t kept = 0;
    map->segments -= count;
    memmove(map->segment, map->segment + count, map->segments * sizeof(map->segment[0]));
    for (uint32_t i = 0; i < map->truncations; i++) {
        if (map->truncation[i].sequence > map->segment[0].before.sequence)
            map->truncation[kept++] = map->truncation[i];
    }
    map->truncations = kept;
    wal_map_drop_lost(map, false);
}

/* --- lost payloads ---------------------------------------------------------------------------- */

struct wal_lost_payload wal_lost_payload_of(const struct record *record, uint64_t segment,
                                            uint64_t offset)
{
    return (struct wal_lost_payload){
        .index = record->index,
        .term = record->term,
        .kind = (enum raft_entry_kind)record->kind,
        .length = record->length,
        .payload_crc = record->payload_crc,
        .segment = segment,
        .offset = offset,
        .sequence = record->sequence,
    };
}

uint32_t wal_map_find_lost(const struct wal_map *map, raft_index index)
{
    uint32_t low = 0, high = map->lost;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (index_less(map->lost_payload[middle].index, index))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool wal_map_add_lost(struct wal_map *map, const struct wal_lost_payload *lost)
{
    if (map->lost == WAL_LOST_PAYLOADS_MAX)
        wal_map_drop_lost(map, false);
    uint32_t at = wal_map_find_lost(map, lost->index);
    while (at < map->lost && index_equal(map->lost_payload[at].index, lost->index)) {
        if (map->lost_payload[at].sequence == lost->sequence)
            return true;
        at++;
    }
    if (map->lost == WAL_LOST_PAYLOADS_MAX)
        return false;
    memmove(map->lost_payload + at + 1, map->lost_payload + at,
            (map->lost - at) * sizeof(map->lost_payload[0]));
    map->lost_payload[at] = *lost;
    map->lost++;
    return true;
}

void wal_map_drop_lost(struct wal_map *map, bool synced)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < map->lost; i++) {
        const struct wal_lost_payload *lost = &map->lost_payload[i];
        if (lost->segment >= map->segment[0].number && !(synced && lost->repaired) &&
            !wal_map_is_superseded(map, lost->sequence, lost->index))
            map->lost_payload[kept++] = *lost;
    }
    map->lost = kept;
}
