#include "raft/wal/walk.h"

#include <string.h>

/* --- what is at an offset --------------------------------------------------------------------- */

/* Bytes of the segment that are in memory, or nullptr. */
static const uint8_t *at_offset(const struct wal_walk *walk, uint64_t offset, size_t len)
{
    if (offset < walk->base || offset - walk->base > walk->len ||
        len > walk->len - (size_t)(offset - walk->base))
        return nullptr;
    return walk->bytes + (offset - walk->base);
}

static enum record_verdict head_at(const struct wal_walk *walk, uint64_t offset,
                                   struct record *ret_record)
{
    const uint8_t *at = at_offset(walk, offset, RECORD_HEADER_BYTES);
    if (at == nullptr)
        return RECORD_END;
    return record_head_get(bytes_of(at, RECORD_HEADER_BYTES), ret_record);
}

bool wal_walk_is_unused(const struct wal_walk *walk, uint64_t offset)
{
    const uint8_t *at = at_offset(walk, offset, RECORD_HEADER_BYTES);
    return at != nullptr && record_is_unused(bytes_of(at, RECORD_HEADER_BYTES),
                                             walk->tail.generation, walk->segment, offset);
}

/* --- which record comes next ------------------------------------------------------------------ */

/* Whether the log can go on with this, beyond what the chain says. */
static bool makes_sense(const struct wal_walk *walk, const struct record *record)
{
    const struct wal_tail *tail = &walk->tail;
    switch (record->type) {
    case RECORD_SEGMENT:
        return walk->offset == 0 && index_equal(record->index, tail->last) &&
               record->length <= WAL_OWNER_BYTES;
    case RECORD_ENTRY:
        return record->index.n == tail->last.n + 1 && !term_less(record->term, tail->last_term) &&
               record->kind >= RAFT_NOOP && record->kind <= RAFT_CONFIGURATION &&
               record->length <= RAFT_ENTRY_BYTES_MAX;
    case RECORD_TRUNCATE:
        return record->index.n > 0 && !index_less(tail->last, record->index) && record->length == 0;
    case RECORD_RESET:
        return record->length == 0;
    case RECORD_HEADER_MIRROR:
        return walk->count > 0 && record->length == walk->count * RECORD_HEADER_BYTES;
    }
    UNREACHABLE();
}

/* Where the next record stands if it is of this type. */
static uint64_t offset_of(const struct wal_walk *walk, enum record_type type)
{
    return type == RECORD_HEADER_MIRROR ? wal_sector_after(walk->offset) : walk->offset;
}

/* For the header mirror that must come after one more record. */
static bool leaves_room(const struct wal_walk *walk, uint64_t end)
{
    size_t heads = ((size_t)walk->count + 1) * RECORD_HEADER_BYTES;
    return heads <= WAL_HEADS_BYTES_MAX &&
           wal_sector_after(wal_sector_after(end) + record_bytes(heads)) <= walk->size;
}

/* The record that the chain waits for, which is whole in memory. */
static bool is_next(const struct wal_walk *walk, const struct record *record)
{
    const struct wal_tail *tail = &walk->tail;
    if (record->generation != tail->generation || record->sequence != tail->sequence + 1 ||
        record->previous_crc != tail->chain || record->synced != tail->sequence - walk->count)
        return false;
    if ((walk->offset == 0) != (record->type == RECORD_SEGMENT) || !makes_sense(walk, record))
        return false;
    uint64_t offset = offset_of(walk, record->type);
    return at_offset(walk, offset, record_bytes(record->length)) != nullptr &&
           (record->type == RECORD_HEADER_MIRROR ||
            leaves_room(walk, offset + record_bytes(record->length)));
}

/* Whether the header at `offset`, which may be a copy, is the next record's. */
static bool next_at(const struct wal_walk *walk, uint64_t offset, bool is_mirror,
                    struct record *ret_record)
{
    struct record record;
    if (head_at(walk, offset, &record) != RECORD_OK ||
        (record.type == RECORD_HEADER_MIRROR) != is_mirror || !is_next(walk, &record))
        return false;
    *ret_record = record;
    return true;
}

/* The copy of the next record's header: somewhere in the mirror that ends this block. */
static bool find_copy(const struct wal_walk *walk, struct record *ret_record)
{
    uint64_t from = wal_sector_after(walk->offset + 1) + RECORD_HEADER_BYTES;
    uint64_t to = walk->offset + WAL_BATCH_BYTES_MAX;
    for (uint64_t at = from; at < to && at_offset(walk, at, RECORD_HEADER_BYTES) != nullptr;
         at += RECORD_HEADER_BYTES) {
        if (next_at(walk, at, false, ret_record))
            return true;
    }
    return false;
}

/* The next record by its own header, or by the copy of that. */
static enum wal_step find_next(const struct wal_walk *walk, struct record *ret_record)
{
    struct record record;
    if (next_at(walk, walk->offset, false, ret_record))
        return WAL_STEP_RECORD;
    if (head_at(walk, walk->offset, &record) == RECORD_FOREIGN)
        return WAL_STEP_FOREIGN;
    return next_at(walk, wal_sector_after(walk->offset), true, ret_record) ||
                   find_copy(walk, ret_record)
               ? WAL_STEP_RECORD
               : WAL_STEP_UNKNOWN;
}

/*
 * A SEGMENT record's payload can be made again, if this is its segment; empty when it is not. It
 * was made before the cluster's id was known, or after.
 */
static struct bytes make_owner(const struct wal_walk *walk, const struct record *record,
                               uint8_t memory[WAL_OWNER_BYTES])
{
    struct record_owner owner = walk->owner;
    owner.segment = walk->segment;
    owner.size = walk->size;
    for (int i = 0; i < 2; i++, owner.cluster_id = (struct raft_cluster_id){.high = 0}) {
        struct writer out = writer_of(memory, WAL_OWNER_BYTES);
        record_owner_put(&out, &owner);
        if (record_is_payload(record, writer_bytes(&out)))
            return writer_bytes(&out);
    }
    return bytes_of(nullptr, 0);
}

static void judge(const struct wal_walk *walk, const struct record *record, struct wal_found *ret)
{
    uint8_t head[RECORD_HEADER_BYTES];
    struct writer out = writer_of(head, sizeof(head));
    *ret = (struct wal_found){.record = *record, .offset = offset_of(walk, record->type)};
    record_head_put(&out, &ret->record);
    assert(!out.bad && ret->record.header_crc == record->header_crc);
    const uint8_t *at = at_offset(walk, ret->offset, record_bytes(record->length));
    ret->head_damaged = memcmp(at, head, sizeof(head)) != 0;
    struct bytes payload = bytes_of(at + RECORD_HEADER_BYTES, record->length);
    ret->payload_damaged = !record_is_payload(record, payload);
    if (!ret->payload_damaged)
        ret->record.payload = payload;
    if (record->type == RECORD_HEADER_MIRROR)
        ret->head_damaged = ret->head_damaged || ret->payload_damaged;
}

/* --- header mirrors --------------------------------------------------------------------------- */

bool wal_walk_assume_mirror(const struct wal_walk *walk, struct wal_found *ret_found)
{
    uint8_t head[RECORD_HEADER_BYTES];
    struct writer out = writer_of(head, sizeof(head));
    struct record record = wal_header_mirror(&walk->tail, walk->count, walk->heads);
    record_head_put(&out, &record);
    if (walk->count == 0 || !is_next(walk, &record))
        return false;
    record.payload = bytes_of(nullptr, 0);
    judge(walk, &record, ret_found);
    return true;
}

/*
 * Whether a mirror whose own header is damaged stands here: some of its copies do, each where it
 * belongs, with nothing beyond them, and no record before them.
 */
static bool mirror_stands(const struct wal_walk *walk, const struct wal_found *mirror)
{
    const uint8_t *heads = at_offset(walk, mirror->offset, record_bytes(mirror->record.length));
    uint64_t end = mirror->offset + record_bytes(mirror->record.length);
    size_t fill = (size_t)(wal_sector_after(end) - end);
    size_t gap = (size_t)(mirror->offset - walk->offset);
    const uint8_t *after = at_offset(walk, end, fill), *before = at_offset(walk, walk->offset, gap);
    if (heads == nullptr || after == nullptr || !record_is_zero(bytes_of(after, fill)) ||
        before == nullptr || !record_is_zero(bytes_of(before, gap)))
        return false;
    for (uint32_t i = 0; i < walk->count; i++) {
        size_t at = (size_t)i * RECORD_HEADER_BYTES;
        if (memcmp(heads + RECORD_HEADER_BYTES + at, walk->heads + at, RECORD_HEADER_BYTES) == 0)
            return true;
    }
    return false;
}

/* Whether the block after it, in this segment, is chained to it. */
static bool mirror_is_followed(const struct wal_walk *walk, const struct wal_found *mirror)
{
    struct wal_walk after = *walk;
    struct record record;
    wal_walk_take(&after, mirror, nullptr);
    return find_next(&after, &record) == WAL_STEP_RECORD;
}

enum wal_step wal_walk_peek(const struct wal_walk *walk, struct wal_found *ret_found)
{
    struct record record;
    struct wal_found mirror;
    uint8_t memory[WAL_OWNER_BYTES];
    enum wal_step step = find_next(walk, &record);
    if (step == WAL_STEP_RECORD)
        judge(walk, &record, ret_found);
    if (step == WAL_STEP_RECORD && record.type == RECORD_SEGMENT && ret_found->payload_damaged)
        return make_owner(walk, &record, memory).len > 0 ? WAL_STEP_RECORD : WAL_STEP_UNKNOWN;
    if (step != WAL_STEP_UNKNOWN || !wal_walk_assume_mirror(walk, &mirror))
        return step;
    if (!mirror_stands(walk, &mirror) && !mirror_is_followed(walk, &mirror))
        return WAL_STEP_UNKNOWN;
    *ret_found = mirror;
    return WAL_STEP_RECORD;
}

/* --- going on --------------------------------------------------------------------------------- */

static void patch_mirror(const struct wal_walk *walk, const struct wal_found *found,
                         const uint8_t *head, struct wal_patches *patches)
{
    const uint8_t *at = at_offset(walk, found->offset, record_bytes(found->record.length));
    for (uint32_t i = 0; i <= walk->count; i++) {
        size_t from = (size_t)i * RECORD_HEADER_BYTES;
        const uint8_t *right = i == 0 ? head : walk->heads + from - RECORD_HEADER_BYTES;
        if (memcmp(at + from, right, RECORD_HEADER_BYTES) != 0)
            wal_patches_add(patches, walk->segment, found->offset + from,
                            bytes_of(right, RECORD_HEADER_BYTES));
    }
}

static void patch_owner(const struct wal_walk *walk, const struct wal_found *found,
                        struct wal_patches *patches)
{
    uint8_t memory[WAL_OWNER_BYTES];
    struct bytes owner = make_owner(walk, &found->record, memory);
    wal_patches_add(patches, walk->segment, found->offset + RECORD_HEADER_BYTES, owner);
}

void wal_walk_take(struct wal_walk *walk, const struct wal_found *found,
                   struct wal_patches *patches)
{
    struct record record = found->record;
    uint8_t head[RECORD_HEADER_BYTES];
    struct writer out = writer_of(head, sizeof(head));
    record_head_put(&out, &record);
    bool is_mirror = record.type == RECORD_HEADER_MIRROR;
    if (patches != nullptr && found->head_damaged && is_mirror)
        patch_mirror(walk, found, head, patches);
    else if (patches != nullptr && found->head_damaged)
        wal_patches_add(patches, walk->segment, found->offset, bytes_of(head, sizeof(head)));
    if (patches != nullptr && found->payload_damaged && record.type == RECORD_SEGMENT)
        patch_owner(walk, found, patches);
    uint64_t end = found->offset + record_bytes(record.length);
    if (!is_mirror)
        memcpy(walk->heads + (size_t)walk->count * RECORD_HEADER_BYTES, head, sizeof(head));
    walk->count = is_mirror ? 0 : walk->count + 1;
    walk->offset = is_mirror ? wal_sector_after(end) : end;
    walk->tail = wal_tail_after(walk->tail, &record);
}
