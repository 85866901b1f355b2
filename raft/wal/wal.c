/* Gathering records and flushing them. wal.h says the rules, wire/record.h the bytes. */
#include "raft/wal/state.h"

#include <stdlib.h>
#include <string.h>

/* Kept free for what is appended unasked: no-op, TRUNCATE, RESET. */
#define RESERVE_BYTES 1536u

/* What a block takes beyond its entries: the mirror's own header, and what fills two sectors up. */
#define CLOSING_BYTES (RECORD_HEADER_BYTES + 2 * (DISK_SECTOR_BYTES - 1))

/* And the first of a segment: SEGMENT, and its copy. */
#define OPENING_BYTES (2 * RECORD_HEADER_BYTES + WAL_OWNER_BYTES)

size_t wal_entry_bytes(size_t payload_len)
{
    return record_bytes(payload_len) + RECORD_HEADER_BYTES;
}

static const struct wal_segment *last_segment(const struct wal *wal)
{
    return &wal->map.segment[wal->map.segments - 1];
}

static uint64_t records_end(const struct wal *wal)
{
    return wal_records_end(wal, last_segment(wal)->size);
}

/* What was gathered for the last segment, or nullptr. */
static struct wal_block *open_block(const struct wal *wal)
{
    struct wal_batch *batch = wal->gathered;
    if (batch->blocks == 0 || batch->block[batch->blocks - 1].file != wal->file)
        return nullptr;
    return &batch->block[batch->blocks - 1];
}

/* Of `total` bytes of a segment or batch, those that are left when it has this block. */
static size_t bytes_left(uint64_t total, const struct wal_block *block)
{
    uint64_t used = CLOSING_BYTES;
    if (block != nullptr)
        used += writer_len(&block->bytes) + (uint64_t)block->count * RECORD_HEADER_BYTES;
    return total > used ? (size_t)(total - used) : 0;
}

/*
 * Records go to this segment and, when that is ready and the batch has not gone over an end yet, to
 * the next; what is lost at the end of this one is less than a record.
 */
size_t wal_room(const struct wal *wal)
{
    if (wal->failed || wal->map.truncations == WAL_TRUNCATIONS_MAX)
        return 0;
    const struct wal_block *block = open_block(wal);
    uint64_t offset = block != nullptr ? block->offset : wal->offset;
    /* A log that was written without tail copies may end where they would be. */
    size_t room = offset < records_end(wal) ? bytes_left(records_end(wal) - offset, block) : 0;
    size_t used = wal->gathered->blocks < 2 ? 0 : writer_len(&wal->gathered->block[0].bytes);
    size_t batch = bytes_left(WAL_BATCH_BYTES_MAX - used, block);
    if (wal->next_state == WAL_NEXT_READY && wal->gathered->blocks < 2) {
        size_t record_max = wal_entry_bytes(RAFT_ENTRY_BYTES_MAX);
        size_t next =
            bytes_left(wal_records_end(wal, wal->options.segment_bytes) - OPENING_BYTES, nullptr);
        room = next + (room > record_max ? room - record_max : 0);
        batch -= batch < CLOSING_BYTES + OPENING_BYTES ? batch : CLOSING_BYTES + OPENING_BYTES;
    }
    if (room > batch)
        room = batch;
    return room > RESERVE_BYTES ? room - RESERVE_BYTES : 0;
}

bool wal_full(const struct wal *wal)
{
    return wal->full;
}

/* The disk takes whole sectors. */
static void pad(struct writer *out)
{
    while (writer_len(out) % DISK_SECTOR_BYTES != 0)
        put_u64(out, 0);
    assert(!out->bad); /* buffers are whole sectors, records multiples of 8 */
}

/* Copies of the headers of `records` to `heads`; how many. */
static uint32_t copy_heads(struct bytes records, uint8_t *heads)
{
    uint32_t count = 0;
    for (size_t at = 0; at < records.len; count++) {
        struct record record;
        enum record_verdict verdict =
            record_head_get(bytes_of(records.at + at, records.len - at), &record);
        assert(verdict == RECORD_OK);
        (void)verdict;
        memcpy(heads + (size_t)count * RECORD_HEADER_BYTES, records.at + at, RECORD_HEADER_BYTES);
        at += record_bytes(record.length);
    }
    return count;
}

/* Ends what was gathered for this segment with its header mirror. */
static void close_block(struct wal *wal)
{
    struct wal_block *block = open_block(wal);
    if (block == nullptr || block->count == 0)
        return;
    struct bytes records = writer_bytes(&block->bytes);
    pad(&block->bytes);
    assert(writer_room(&block->bytes) >= record_bytes((size_t)block->count * RECORD_HEADER_BYTES));
    uint8_t *heads = block->bytes.at + RECORD_HEADER_BYTES;
    uint32_t count = copy_heads(records, heads);
    assert(count == block->count);
    struct record mirror = wal_header_mirror(&wal->map.tail, count, heads);
    record_head_put(&block->bytes, &mirror);
    block->bytes.at += mirror.length; /* they stand there already */
    pad(&block->bytes);
    wal_map_add(&wal->map, &mirror);
    wal->gathered->sequence = mirror.sequence;
    wal->offset = block->offset + writer_len(&block->bytes);
    assert(wal->offset <= records_end(wal));
}

static struct wal_block *begin_block(struct wal *wal)
{
    struct wal_batch *batch = wal->gathered;
    assert(batch->blocks < 2);
    size_t used = batch->blocks > 0 ? writer_len(&batch->block[0].bytes) : 0;
    assert(wal->offset % DISK_SECTOR_BYTES == 0);
    batch->block[batch->blocks] = (struct wal_block){
        .file = wal->file,
        .generation = wal->map.tail.generation,
        .segment = last_segment(wal)->number,
        .offset = wal->offset,
        .copies_offset = records_end(wal) < last_segment(wal)->size
                             ? wal_tail_copies_offset(last_segment(wal)->size)
                             : 0,
        .first_sequence = wal->map.tail.sequence + 1,
        .bytes = writer_of(batch->buffer + used, WAL_BATCH_BYTES_MAX - used),
    };
    return &batch->block[batch->blocks++];
}

/* There must be room. */
static void put_record(struct wal *wal, struct record *record)
{
    struct wal_block *block = open_block(wal);
    if (block == nullptr)
        block = begin_block(wal);
    record->generation = wal->map.tail.generation;
    record->sequence = wal->map.tail.sequence + 1;
    record->previous_crc = wal->map.tail.chain;
    record->synced = block->first_sequence - 1;
    record_put(&block->bytes, record);
    assert(!block->bytes.bad); /* the caller kept to wal_room */
    block->count++;
    wal_map_add(&wal->map, record);
    wal->gathered->sequence = record->sequence;
}

void wal_next_segment(struct wal *wal)
{
    assert(wal->next_state == WAL_NEXT_READY);
    struct record_owner owner = wal->owner;
    owner.segment = wal_map_next(&wal->map);
    owner.size = wal->options.segment_bytes;
    uint8_t payload[WAL_OWNER_BYTES];
    struct writer out = writer_of(payload, sizeof(payload));
    record_owner_put(&out, &owner);
    assert(!out.bad);
    wal->file = wal->make.file;
    wal->offset = 0;
    wal->next_state = WAL_NEXT_NONE;
    wal_map_add_segment(&wal->map, owner.segment, owner.size);
    struct record record = {
        .type = RECORD_SEGMENT,
        .index = wal->map.tail.last,
        .term = wal->map.tail.last_term,
        .payload = writer_bytes(&out),
    };
    put_record(wal, &record);
}

/* Whether a record of so many bytes fits, and the header mirror after it. */
static bool fits_segment(const struct wal *wal, size_t bytes)
{
    const struct wal_block *block = open_block(wal);
    uint64_t end =
        (block != nullptr ? block->offset + writer_len(&block->bytes) : wal->offset) + bytes;
    size_t count = (block != nullptr ? block->count : 0) + 1u;
    return wal_sector_after(end) + wal_sector_after(record_bytes(count * RECORD_HEADER_BYTES)) <=
           records_end(wal);
}

static void end_segment(struct wal *wal)
{
    close_block(wal);
    struct wal_block *block = open_block(wal);
    if (block == nullptr)
        block = begin_block(wal); /* empty: so that the flush closes the full file */
    block->close_file = true;
    wal_next_segment(wal);
    wal_prepare(wal);
}

uint64_t wal_end_segment(struct wal *wal)
{
    uint64_t number = last_segment(wal)->number;
    if (wal->next_state != WAL_NEXT_READY || wal->gathered->blocks == 2 || wal_room(wal) == 0)
        return 0;
    end_segment(wal);
    return number;
}

/* Puts a record to this segment, or to the next when it does not fit. */
static void gather(struct wal *wal, struct record *record)
{
    if (!fits_segment(wal, record_bytes(record->payload.len)))
        end_segment(wal);
    put_record(wal, record);
}

void wal_hard_state(struct wal *wal, const struct raft_hard_state *hard)
{
    wal->promised.hard = *hard;
    wal->gathered->hard_state = true;
}

struct record_identity wal_identity(const struct wal *wal)
{
    return wal->promised.identity;
}

void wal_identify(struct wal *wal, const struct record_identity *identity)
{
    wal->promised.identity = *identity;
    wal->gathered->hard_state = true;
}

uint64_t wal_start(const struct wal *wal)
{
    return wal->promised.starts.count;
}

static uint32_t number_kept(uint64_t number)
{
    return (uint32_t)number | 1u; /* 0 is any */
}

void wal_next_start(struct record_starts *starts, uint64_t start, uint64_t number)
{
    assert(start > starts->count);
    for (uint32_t i = 0; i < RECORD_STARTS && ++starts->count < start; i++)
        starts->number[starts->count % RECORD_STARTS] = 0;
    starts->count = start;
    starts->number[start % RECORD_STARTS] = number_kept(number);
}

void wal_count_start(struct wal *wal, uint64_t seen)
{
    struct record_starts *starts = &wal->promised.starts;
    if (seen <= starts->count && starts->count - seen < RECORD_STARTS)
        starts->number[seen % RECORD_STARTS] = 0;
    if (seen >= starts->count)
        wal_next_start(starts, seen + 1, wal->options.generation);
    wal->gathered->hard_state = true;
}

bool wal_start_differs(const struct wal *wal, uint64_t start, uint64_t number)
{
    const struct record_starts *starts = &wal->promised.starts;
    bool kept = start > 0 && start <= starts->count && starts->count - start < RECORD_STARTS;
    uint32_t known = kept ? starts->number[start % RECORD_STARTS] : 0;
    return known != 0 && known != number_kept(number);
}

void wal_append(struct wal *wal, raft_index index, raft_term term, enum raft_entry_kind kind,
                struct bytes payload)
{
    assert(index.n == wal->map.tail.last.n + 1 && !term_less(term, wal->map.tail.last_term));
    struct record record = {
        .type = RECORD_ENTRY,
        .kind = (uint8_t)kind,
        .index = index,
        .term = term,
        .payload = payload,
    };
    gather(wal, &record);
}

void wal_mark(struct wal *wal, struct raft_mark mark)
{
    wal->gathered->marked = true;
    wal->gathered->mark = mark;
}

static uint64_t measure_ns(const struct wal *wal)
{
    return wal->options.measure_ns != nullptr ? wal->options.measure_ns() : 0;
}

/* (17) Overwrites the older tail copy with the page in which this block ends. */
static int write_tail_copy(struct wal *wal, const struct wal_block *block)
{
    struct bytes bytes = writer_bytes(&block->bytes);
    uint64_t end = block->offset + bytes.len, page = wal_page_of(end);
    uint64_t from = page > block->offset ? page : block->offset;
    memcpy(wal->tail_page + (from - page), bytes.at + (from - block->offset), (size_t)(end - from));
    wal_tail_copy_seal(wal->tail_page, block->generation, block->segment, end);
    uint64_t older = wal->tail_copy_turn++ % WAL_TAIL_COPIES;
    return wal->disk->ops->write(wal->disk, block->file,
                                 block->copies_offset + older * DISK_PAGE_BYTES, wal->tail_page,
                                 DISK_PAGE_BYTES);
}

static int write_block(struct wal *wal, const struct wal_block *block)
{
    struct disk *disk = wal->disk;
    struct bytes bytes = writer_bytes(&block->bytes);
    if (bytes.len == 0)
        return 0;
    int result = disk->ops->write(disk, block->file, block->offset, bytes.at, bytes.len);
    if (result == 0 && block->copies_offset != 0)
        result = write_tail_copy(wal, block);
    uint64_t written_ns = measure_ns(wal);
    result = result == 0 ? disk->ops->sync(disk, block->file) : result;
    wal->flush.fsync_ns[wal->flush.fsyncs++] = measure_ns(wal) - written_ns;
    return result;
}

/* A segment's first records are durable: from now on it is missed when it is gone. */
static int name_segment(struct wal *wal, const struct wal_block *block)
{
    if (block->count == 0 || block->segment <= wal->hard_state.now.segment)
        return 0;
    struct record_hard_state state = wal->hard_state.now;
    state.segment = block->segment;
    return hard_state_write(&wal->hard_state, &state);
}

static void flush_run(struct job *job)
{
    struct wal *wal = CONTAINER_OF(job, struct wal, flush.job);
    struct wal_flush_job *flush = &wal->flush;
    struct wal_batch *batch = wal->in_flight;
    if (batch->hard_state) {
        struct record_hard_state state = flush->promised;
        state.segment = wal->hard_state.now.segment;
        state.cut = wal->hard_state.now.cut;
        flush->what = "writing term and vote";
        flush->error = hard_state_write(&wal->hard_state, &state);
    }
    for (uint32_t i = 0; flush->error == 0 && i < batch->blocks; i++) {
        flush->what = "writing the log";
        flush->error = write_block(wal, &batch->block[i]);
        if (flush->error == 0 && batch->block[i].close_file)
            flush->error = wal->disk->ops->close(wal->disk, batch->block[i].file);
        if (flush->error == 0) {
            flush->what = "writing term and vote";
            flush->error = name_segment(wal, &batch->block[i]);
        }
    }
}

static void measure(struct wal_measures *measures, const struct wal_flush_job *flush,
                    const struct wal_batch *batch)
{
    for (uint32_t i = 0; i < flush->fsyncs; i++)
        histogram_observe(&measures->fsync, flush->fsync_ns[i]);
    for (uint32_t i = 0; i < batch->blocks; i++)
        measures->appended_bytes += writer_len(&batch->block[i].bytes);
}

struct wal_measures wal_measures(const struct wal *wal)
{
    return wal->measures;
}

static void flush_done(struct job *job)
{
    struct wal *wal = CONTAINER_OF(job, struct wal, flush.job);
    struct wal_flush_job *flush = &wal->flush;
    assert(wal->flushing);
    wal->flushing = false;
    if (flush->error != 0) {
        wal_fail(wal, flush->what, flush->error);
        return;
    }
    struct wal_batch *batch = wal->in_flight;
    measure(&wal->measures, flush, batch);
    wal->owner.cluster_id = flush->promised.identity.cluster;
    if (batch->sequence > 0)
        wal->map.synced = batch->sequence;
    if (batch->marked)
        wal->options.on_durable(wal->options.context, batch->mark);
}

void wal_flush(struct wal *wal, bool now)
{
    struct wal_batch *batch = wal->gathered;
    if (wal->flushing || wal->failed || (batch->blocks == 0 && !batch->hard_state))
        return;
    close_block(wal);
    wal->flushing = true;
    wal->gathered = wal->in_flight;
    wal->in_flight = batch;
    *wal->gathered = (struct wal_batch){.buffer = wal->gathered->buffer};
    wal->flush = (struct wal_flush_job){
        .job = {.run = flush_run, .done = flush_done},
        .promised = wal->promised,
    };
    if (now) {
        flush_run(&wal->flush.job);
        flush_done(&wal->flush.job);
    } else {
        wal->options.runner->submit(wal->options.runner, RUNNER_LOG, &wal->flush.job);
    }
}

bool wal_flushing(const struct wal *wal)
{
    return wal->flushing;
}

void wal_truncate(struct wal *wal, raft_index first_gone, raft_term term_before)
{
    assert(first_gone.n > 0 && !index_less(wal->map.tail.last, first_gone));
    struct record record = {.type = RECORD_TRUNCATE, .index = first_gone, .term = term_before};
    gather(wal, &record);
    wal_map_drop_lost(&wal->map, false);
}

void wal_reset(struct wal *wal, raft_index start, raft_term term)
{
    struct record record = {.type = RECORD_RESET, .index = start, .term = term};
    gather(wal, &record);
    wal_map_drop_lost(&wal->map, false);
}

void wal_close(struct wal *wal)
{
    if (wal == nullptr)
        return;
    assert(!wal->flushing);
    if (wal->repair_segment != 0)
        (void)!wal->disk->ops->close(wal->disk, wal->repair_file);
    if (hard_state_is_open(&wal->hard_state))
        (void)!wal->disk->ops->close(wal->disk, wal->hard_state.file);
    if (wal->file != WAL_NO_FILE)
        (void)!wal->disk->ops->close(wal->disk, wal->file);
    if (wal->next_state == WAL_NEXT_READY)
        (void)!wal->disk->ops->close(wal->disk, wal->make.file);
    free(wal->scrub); /* it never ran, and never will */
    free(wal->tail_page);
    free(wal->batch[0].buffer);
    free(wal->batch[1].buffer);
    wal_map_done(&wal->map);
    free(wal);
}
