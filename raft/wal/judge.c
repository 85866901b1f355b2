/*
 * A log is judged in this order. Numbers in brackets are rules of wal.h, here and below.
 *
 *   begin          The first record says whose log this is, and where it begins. Without it all of
 *                  the log is lost.
 *   walk_segment   Record by record, as long as it is known what comes next: (7), (8).
 *   go_on          From segment to segment, as long as the next one continues the chain.
 *   judge_end      Whether the log ended where the known records end: (9), (10), (11).
 *   return_to_cut  Back to the first record that goes, if one does.
 */
#include "raft/wal/judge.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- segments in memory ----------------------------------------------------------------------- */

/*
 * How large the file was made; one that is shorter was cut. The SEGMENT record says it, if it can
 * be read and is plausible. Else it is the size that segments have now, or the file's if that is
 * more.
 */
static uint64_t size_made(const struct wal_judge *judge, const uint8_t head[DISK_SECTOR_BYTES],
                          uint64_t size)
{
    uint64_t least = judge->segment_bytes;
    uint64_t most = least > WAL_SEGMENT_BYTES ? least : WAL_SEGMENT_BYTES;
    struct record record;
    struct record_owner owner;
    if (record_get(bytes_of(head, DISK_SECTOR_BYTES), &record) == RECORD_OK &&
        record.type == RECORD_SEGMENT && record_owner_decode(record.payload, &owner) == 0 &&
        owner.size % DISK_SECTOR_BYTES == 0 && owner.size >= 4096 &&
        (owner.size <= most || owner.size <= size))
        return owner.size;
    return size > least && size % DISK_SECTOR_BYTES == 0 ? size : least;
}

static int make_room(struct wal_judge *judge, uint64_t size)
{
    if (size <= judge->capacity)
        return 0;
    void *memory;
    if (posix_memalign(&memory, 4096, (size_t)size) != 0)
        return -ENOMEM;
    free(judge->bytes);
    judge->bytes = memory;
    judge->capacity = (size_t)size;
    return 0;
}

/* Reads the file; what it lacks of the size that it was made with is zeros. */
static int load_file(struct wal_judge *judge, int file)
{
    struct disk *disk = judge->disk;
    uint8_t head[DISK_SECTOR_BYTES] = {0};
    uint64_t size = 0;
    int result = disk->ops->size(disk, file, &size);
    if (result == 0 && size > UINT32_MAX)
        result = -EFBIG;
    if (result == 0 && size >= sizeof(head))
        result = wal_segment_load(disk, file, 0, head, sizeof(head));
    if (result != 0 && result != -EIO)
        return result;
    judge->file_size = size;
    judge->size = size_made(judge, head, size);
    result = make_room(judge, judge->size);
    if (result != 0)
        return result;
    size_t len = (size_t)(size < judge->size ? size : judge->size);
    memset(judge->bytes + len, 0, (size_t)judge->size - len);
    return wal_segment_load(disk, file, 0, judge->bytes, len);
}

/* Brings segment i of the listing to memory, if it is not there. */
static int load(struct wal_judge *judge, uint32_t i)
{
    uint64_t number = judge->listing->number[i];
    int file, result = 0;
    if (judge->loaded != i + 1) {
        judge->loaded = 0;
        result = wal_segment_open(judge->disk, number, &file);
        if (result == 0) {
            result = load_file(judge, file);
            (void)!judge->disk->ops->close(judge->disk, file);
        }
        if (result == 0) {
            judge->loaded = i + 1;
            judge->copies = wal_tail_copies_restore(judge->bytes, judge->size, number);
            judge->restored[i] = judge->copies.restored > 0;
        } else {
            wal_complain(judge->recovered, "%016" PRIx64 ".wal cannot be read: %s", number,
                         strerror(-result));
        }
    }
    judge->known.walk.bytes = judge->bytes;
    return result;
}

int wal_judge_load(struct wal_judge *judge, uint32_t i)
{
    judge->loaded = 0;
    return load(judge, i);
}

static int go_back(struct wal_judge *judge, const struct wal_known *known)
{
    judge->known = *known;
    judge->patches.count = known->patches;
    return load(judge, known->listed);
}

/* --- records that are known ------------------------------------------------------------------- */

/*
 * What a SEGMENT record says of its owner. -EBADMSG: this is another node's log, or two clusters'.
 * *ret_here is false where it belongs to another segment, or to none: the record is not known.
 */
static int check_owner(struct wal_judge *judge, struct bytes payload, bool *ret_here)
{
    const struct wal_walk *walk = &judge->known.walk;
    const struct record_owner *us = &walk->owner;
    struct record_owner owner;
    *ret_here = false;
    if (record_owner_decode(payload, &owner) != 0)
        return 0;
    if (owner.node != us->node || !bytes_equal(owner.cluster, us->cluster)) {
        wal_complain(judge->recovered,
                     "the log belongs to node %" PRIu64
                     " of cluster \"%.*s\", but this is node %" PRIu64
                     " of \"%.*s\": check --id, ROLLCALL_CLUSTER and --dir",
                     owner.node, (int)owner.cluster.len, (const char *)owner.cluster.at, us->node,
                     (int)us->cluster.len, (const char *)us->cluster.at);
        return -EBADMSG;
    }
    if (cluster_id_differ(owner.cluster_id, us->cluster_id)) {
        char theirs[CLUSTER_ID_TEXT_BYTES], ours[CLUSTER_ID_TEXT_BYTES];
        record_cluster_id_print(owner.cluster_id, theirs);
        record_cluster_id_print(us->cluster_id, ours);
        wal_complain(
            judge->recovered,
            "%016" PRIx64
            ".wal belongs to cluster %s, but the hard state beside it to another cluster of the "
            "same name, %s: files of two clusters were mixed; restore all from the same copy",
            walk->segment, theirs, ours);
        return -EBADMSG;
    }
    *ret_here = owner.segment == walk->segment && owner.size == walk->size;
    return 0;
}

/* (8) The entry stays, without its payload. False when there are more of them than are kept. */
static bool add_lost(struct wal_judge *judge, const struct wal_found *found)
{
    struct wal_map *map = &judge->known.map;
    if (map->lost == WAL_LOST_PAYLOADS_MAX) {
        wal_map_drop_lost(map, false);
        if (judge->before.map.lost > map->lost)
            judge->before.map.lost = map->lost;
    }
    if (map->lost == WAL_LOST_PAYLOADS_MAX)
        return false;
    map->lost_payload[map->lost++] =
        wal_lost_payload_of(&found->record, judge->known.walk.segment, found->offset);
    return true;
}

/* The log has one more record. False when there is no room to remember what it says. */
static bool take(struct wal_judge *judge, const struct wal_found *found)
{
    struct wal_known *known = &judge->known;
    const struct record *record = &found->record;
    bool truncates = record->type == RECORD_TRUNCATE || record->type == RECORD_RESET;
    if (truncates && known->map.truncations == WAL_TRUNCATIONS_MAX)
        return false;
    if (record->type == RECORD_ENTRY && found->payload_damaged && !add_lost(judge, found))
        return false;
    wal_map_add(&known->map, record);
    /* A truncation may reach to before the entry that the first segment begins after. */
    if (record->type == RECORD_RESET ||
        (record->type == RECORD_TRUNCATE && !index_less(known->start, record->index))) {
        known->start = known->map.tail.last;
        known->start_term = known->map.tail.last_term;
    }
    /* (7) What can be made again is. */
    known->repaired +=
        found->head_damaged || (record->type == RECORD_SEGMENT && found->payload_damaged);
    wal_walk_take(&known->walk, found, &judge->patches);
    known->patches = judge->patches.count;
    return !judge->patches.out_of_memory;
}

/* The next record is undamaged, but of another format, or of a type that a newer version added. */
static int refuse_record(const struct wal_judge *judge)
{
    const struct wal_walk *walk = &judge->known.walk;
    uint32_t version = record_version(bytes_of(walk->bytes + walk->offset, RECORD_HEADER_BYTES));
    char what[128];
    snprintf(what, sizeof(what), "the record at offset %" PRIu64 " of %016" PRIx64 ".wal%s",
             walk->offset, walk->segment,
             version == RECORD_VERSION ? " is of an unknown type, although it" : "");
    return wal_refuse_format(judge->recovered, what, version, RECORD_VERSION);
}

/* All that is known of the segment in memory. */
static int walk_segment(struct wal_judge *judge)
{
    const struct wal_walk *walk = &judge->known.walk;
    struct wal_found found;
    while (judge->pending_cut != walk->tail.sequence + 1) {
        enum wal_step step = wal_walk_peek(walk, &found);
        if (step == WAL_STEP_FOREIGN)
            return refuse_record(judge);
        if (step != WAL_STEP_RECORD)
            return 0;
        if (found.record.type == RECORD_SEGMENT && !found.payload_damaged) {
            bool here;
            int result = check_owner(judge, found.record.payload, &here);
            if (result != 0 || !here)
                return result;
        }
        if (walk->count == 0)
            judge->before = judge->known;
        if (!take(judge, &found))
            return judge->patches.out_of_memory ? -ENOMEM : 0;
    }
    return 0;
}

/* --- from segment to segment ------------------------------------------------------------------ */

/* Segment i of the listing is walked over next; what comes before it is known. */
static int enter(struct wal_judge *judge, uint32_t i)
{
    struct wal_known *known = &judge->known;
    struct wal_walk *walk = &known->walk;
    int result = load(judge, i);
    if (result != 0)
        return result;
    known->listed = i;
    walk->segment = judge->listing->number[i];
    walk->size = walk->len = (size_t)judge->size;
    walk->offset = walk->count = 0;
    wal_map_add_segment(&known->map, walk->segment, walk->size);
    if (judge->file_size >= judge->size)
        return 0;
    /* An unused sector at its end gives the file its size again. The rest is repaired after it. */
    uint8_t unused[RECORD_HEADER_BYTES];
    struct writer out = writer_of(unused, sizeof(unused));
    uint64_t last = walk->size - DISK_SECTOR_BYTES;
    record_unused_put(&out, walk->tail.generation, walk->segment, last);
    wal_patches_add(&judge->patches, walk->segment, last, writer_bytes(&out));
    known->patches = judge->patches.count;
    known->repaired++;
    return judge->patches.out_of_memory ? -ENOMEM : 0;
}

/* Whether the log begins with the SEGMENT record whose header, or a copy of it, is at `offset`. */
static bool begins_with(struct wal_walk *walk, uint64_t offset)
{
    struct record record;
    struct wal_found found;
    if (record_head_get(bytes_of(walk->bytes + offset, walk->len - offset), &record) != RECORD_OK ||
        record.type != RECORD_SEGMENT)
        return false;
    walk->tail = (struct wal_tail){
        .generation = record.generation,
        .sequence = record.sequence - 1,
        .chain = record.previous_crc,
        .last = record.index,
        .last_term = record.term,
    };
    return wal_walk_peek(walk, &found) == WAL_STEP_RECORD && found.record.type == RECORD_SEGMENT;
}

/* The first record of all tells where the log begins: its header, or else the copy of that. */
static void find_start(struct wal_walk *walk)
{
    if (begins_with(walk, 0))
        return;
    for (size_t at = DISK_SECTOR_BYTES + RECORD_HEADER_BYTES;
         at + RECORD_HEADER_BYTES <= walk->len && at < WAL_BATCH_BYTES_MAX;
         at += RECORD_HEADER_BYTES) {
        if (begins_with(walk, at))
            return;
    }
    walk->tail = (struct wal_tail){.sequence = 0};
}

static int begin(struct wal_judge *judge)
{
    struct wal_known *known = &judge->known;
    int result = enter(judge, 0);
    if (result != 0)
        return result;
    find_start(&known->walk);
    known->map.tail = known->map.segment[0].before = known->walk.tail;
    known->start = known->walk.tail.last;
    known->start_term = known->walk.tail.last_term;
    result = walk_segment(judge); /* finds nothing, or another format, where no start was found */
    judge->lost = result == 0 && known->walk.offset == 0;
    if (judge->lost) {
        known->walk.tail = (struct wal_tail){.sequence = 0};
        known->start.n = known->start_term.n = 0;
    }
    return result;
}

/*
 * The next segment, when it begins with the record that comes next. The block before it ended with
 * its header mirror, whatever is left of that. *ret_on is false, and nothing has changed, when it
 * does not.
 */
static int go_on(struct wal_judge *judge, bool *ret_on)
{
    const struct wal_listing *listing = judge->listing;
    struct wal_known end = judge->known, before = judge->before;
    struct wal_found mirror;
    uint32_t i = end.listed;
    *ret_on = false;
    if (i + 1 == listing->count || listing->number[i + 1] != listing->number[i] + 1 ||
        judge->pending_cut == end.walk.tail.sequence + 1)
        return 0;
    if (end.walk.count > 0 &&
        (!wal_walk_assume_mirror(&end.walk, &mirror) || !take(judge, &mirror)))
        return judge->patches.out_of_memory ? -ENOMEM : 0;
    int result = enter(judge, i + 1);
    if (result == 0)
        result = walk_segment(judge);
    *ret_on = judge->known.walk.offset > 0;
    if (result != 0 || *ret_on)
        return result;
    judge->before = before;
    return go_back(judge, &end);
}

/* --- what is beyond --------------------------------------------------------------------------- */

/* Headers, and copies of them, of records that come later than all that are known. */
struct beyond {
    bool any;
    uint64_t synced;      /* highest that one of them says */
    struct record newest; /* of them */
    uint64_t offset;      /* where that is, */
    uint32_t listed;      /* and in which segment */
};

static void look_at(const struct wal_judge *judge, uint32_t i, size_t from, struct beyond *beyond)
{
    const struct wal_tail *tail = &judge->known.walk.tail;
    for (size_t at = from; at + RECORD_HEADER_BYTES <= judge->size; at += 8) {
        struct record record;
        if (record_head_get(bytes_of(judge->bytes + at, RECORD_HEADER_BYTES), &record) !=
                RECORD_OK ||
            record.generation != tail->generation || record.sequence <= tail->sequence)
            continue;
        if (record.synced > beyond->synced)
            beyond->synced = record.synced;
        if (beyond->any && record.sequence <= beyond->newest.sequence)
            continue;
        beyond->any = true;
        beyond->newest = record;
        beyond->listed = i;
        beyond->offset = at;
    }
}

/*
 * (13) Whether the newest record, in the segment in memory, ended the log: it is a header mirror,
 * with an unused sector or nothing behind it.
 */
static bool is_end(const struct wal_judge *judge, const struct beyond *beyond)
{
    const struct record *newest = &beyond->newest;
    uint64_t number = judge->listing->number[beyond->listed], size = judge->size;
    struct record first;
    struct record_owner owner;
    if (newest->type != RECORD_HEADER_MIRROR || newest->length > size ||
        record_get(bytes_of(judge->bytes, (size_t)size), &first) != RECORD_OK ||
        record_owner_decode(first.payload, &owner) != 0 || owner.segment != number)
        return false;
    uint64_t end = wal_sector_after(beyond->offset + record_bytes(newest->length));
    return end == size ||
           (end < size && record_is_unused(bytes_of(judge->bytes + end, (size_t)(size - end)),
                                           newest->generation, number, end));
}

static int look_beyond(struct wal_judge *judge, struct beyond *ret_beyond)
{
    const struct hard_state_file *hard = judge->hard_state;
    uint32_t here = judge->known.listed;
    bool ends = false;
    for (uint32_t i = here; i < judge->listing->count; i++) {
        int result = load(judge, i);
        if (result != 0)
            return result;
        uint64_t newest = ret_beyond->newest.sequence;
        look_at(judge, i, i == here ? (size_t)judge->known.walk.offset / 8 * 8 : 0, ret_beyond);
        if (ret_beyond->newest.sequence > newest)
            ends = is_end(judge, ret_beyond);
    }
    if (ends && hard->health == HARD_STATE_KNOWN &&
        hard->now.segment <= judge->listing->number[ret_beyond->listed])
        judge->end = (struct raft_floor){
            .known = true, .index = ret_beyond->newest.index, .term = ret_beyond->newest.term};
    return load(judge, here);
}

/* --- the verdict ------------------------------------------------------------------------------ */

/* Whether a sector that should hold some of these bytes is still unused. */
static bool unwritten(const struct wal_walk *walk, uint64_t first, uint64_t end)
{
    bool found = false;
    for (uint64_t at = first / DISK_SECTOR_BYTES * DISK_SECTOR_BYTES; !found && at < end;
         at += DISK_SECTOR_BYTES)
        found = wal_walk_is_unused(walk, at);
    return found;
}

/* (11) The last block is damaged: whether its write was torn for sure. */
static bool is_torn(const struct wal_judge *judge, bool ends_clean)
{
    const struct wal_walk *walk = &judge->known.walk;
    bool torn = false;
    /* A header, or a copy of one, was not written. */
    for (size_t i = judge->before.patches; !torn && i < judge->patches.count; i++) {
        const struct wal_patch *patch = &judge->patches.at[i];
        torn = patch->segment == walk->segment &&
               unwritten(walk, patch->offset, patch->offset + patch->len);
    }
    /* A payload was not. */
    for (uint32_t i = judge->before.map.lost; !torn && i < judge->known.map.lost; i++) {
        const struct wal_lost_payload *lost = &judge->known.map.lost_payload[i];
        uint64_t first = lost->offset + RECORD_HEADER_BYTES;
        torn = unwritten(walk, first, first + (lost->length > 0 ? lost->length : 1));
    }
    /* The next record, or the header mirror, was not. */
    return torn || (!ends_clean && walk->offset < walk->size &&
                    unwritten(walk, walk->offset, wal_sector_after(walk->offset) + 1));
}

/*
 * (11) Nothing proves that the last block was durable. By (5) it was not acknowledged if the hard
 * state does not name its segment yet.
 */
static void judge_last_block(struct wal_judge *judge, bool ends_clean, uint64_t segment)
{
    const struct wal_known *known = &judge->known;
    const struct hard_state_file *hard = judge->hard_state;
    uint32_t lost = judge->before.map.lost; /* the first one of this block */
    bool named = hard->health != HARD_STATE_KNOWN || hard->now.segment >= segment;
    if (lost == known->map.lost && ends_clean)
        return;                                                      /* it is whole */
    if (judge->copies.valid > 0 && segment == known->walk.segment) { /* (18) */
        uint64_t damage =
            lost == known->map.lost ? known->walk.offset : known->map.lost_payload[lost].offset;
        named = named && !(judge->copies.complete && judge->copies.newest_end <= damage);
        judge->one_block_lost = judge->copies.oldest_end <= damage;
    }
    judge->ending = named && !is_torn(judge, ends_clean) ? WAL_ENDS_RECOVERING : WAL_ENDS_TORN;
    judge->cut = lost == known->map.lost ? known->walk.tail.sequence + 1
                                         : known->map.lost_payload[lost].sequence;
    if (ends_clean)
        judge->end = (struct raft_floor){
            .known = true, .index = known->walk.tail.last, .term = known->walk.tail.last_term};
}

static bool is_unused_from(const struct wal_walk *walk)
{
    for (uint64_t at = wal_sector_after(walk->offset); at < walk->size; at += DISK_SECTOR_BYTES) {
        if (!wal_walk_is_unused(walk, at))
            return false;
    }
    return true;
}

/* No record after the known ones is known. The first case that holds decides. */
static int judge_end(struct wal_judge *judge)
{
    const struct wal_walk *walk = &judge->known.walk;
    const struct hard_state_file *hard = judge->hard_state;
    struct beyond beyond = {.any = false};

    /* (14) An earlier start has said that it cuts here, and then crashed. */
    if (judge->pending_cut == walk->tail.sequence + 1) {
        judge->ending = WAL_ENDS_TORN;
        judge->cut = judge->pending_cut;
        return 0;
    }

    /* (10) More was durable: the hard state names a later segment, or a later record says so. */
    int result = look_beyond(judge, &beyond);
    if (result != 0)
        return result;
    bool missed = hard->health == HARD_STATE_KNOWN && hard->now.segment > walk->segment;
    if (missed || (beyond.any && beyond.synced > walk->tail.sequence)) {
        judge->ending = WAL_ENDS_SHORT;
        judge->cut = walk->tail.sequence + 1;
        return 0;
    }

    /* (9), (11) All but the last block was durable. If something is left of a block after the last
     * known one, that is the last, and nothing of it is known. */
    if (beyond.any && walk->count == 0)
        judge->before = judge->known;
    judge->untidy = !is_unused_from(walk);
    bool at_end = walk->offset == walk->size || wal_walk_is_unused(walk, walk->offset);
    judge_last_block(judge, walk->count == 0 && at_end && !beyond.any,
                     beyond.any ? judge->listing->number[beyond.listed] : walk->segment);
    return 0;
}

/* Behind the last sector of the segment in memory that was written to, as far as one can tell. */
static uint64_t used_end(const struct wal_walk *walk)
{
    uint64_t end = walk->size;
    while (end > walk->offset &&
           (wal_walk_is_unused(walk, end - DISK_SECTOR_BYTES) ||
            record_is_zero(bytes_of(walk->bytes + end - DISK_SECTOR_BYTES, DISK_SECTOR_BYTES))))
        end -= DISK_SECTOR_BYTES;
    return end;
}

/* To the first record that goes, which is at the end or in the last block. */
static int return_to_cut(struct wal_judge *judge)
{
    if (judge->cut == 0)
        return 0;
    judge->used_end = used_end(&judge->known.walk);
    if (judge->cut == judge->known.walk.tail.sequence + 1)
        return 0;
    int result = go_back(judge, &judge->before);
    while (result == 0 && judge->known.walk.tail.sequence + 1 < judge->cut) {
        struct wal_found found;
        enum wal_step step = wal_walk_peek(&judge->known.walk, &found);
        assert(step == WAL_STEP_RECORD); /* as it was before */
        (void)step;
        if (!take(judge, &found))
            return -ENOMEM;
    }
    return result;
}

int wal_judge(struct wal_judge *judge)
{
    struct wal_known *known = &judge->known;
    known->walk.heads = malloc(WAL_HEADS_BYTES_MAX);
    if (known->walk.heads == nullptr)
        return -ENOMEM;
    if (judge->hard_state->health == HARD_STATE_KNOWN)
        judge->pending_cut = judge->hard_state->now.cut;
    int result = begin(judge);
    for (bool on = !judge->lost; result == 0 && on;)
        result = go_on(judge, &on);
    if (result == 0 && !judge->lost)
        result = judge_end(judge);
    if (result == 0)
        result = return_to_cut(judge);
    wal_map_drop_lost(&known->map, false);
    judge->recovered->start = known->start;
    judge->recovered->start_term = known->start_term;
    judge->recovered->repaired = known->repaired;
    return result;
}

void wal_judge_done(struct wal_judge *judge)
{
    free(judge->bytes);
    free(judge->known.walk.heads);
    free(judge->patches.at);
}
