/*
 * Reads the log and the hard state of format 2. Records are laid out as in wire/record.h, except
 * that a SEGMENT record has no cluster id. The hard-state file has four blocks, each of which
 * begins with a 128-byte record.
 */
#include "raft/legacy/legacy.h"

#include "raft/directory/protocol/command.h"

#include <errno.h>
#include <string.h>

#define FORMAT           2u
#define SECTOR_BYTES     512u
#define HARD_STATE_BYTES 128u
#define BLOCK_BYTES      ((size_t)4096)

int legacy_log_begin(struct legacy_log *log, struct bytes hard_state)
{
    uint64_t newest = 0, cut = 0;
    unsigned generations = 0;
    for (size_t i = 0; i < 4 && hard_state.len >= 4 * BLOCK_BYTES; i++) {
        const uint8_t *block = hard_state.at + i * BLOCK_BYTES;
        if (record_hard_state_version(bytes_of(block, RECORD_HARD_STATE_BYTES)) != FORMAT)
            continue;
        generations |= 1u << i / 2;
        struct reader in = reader_of(bytes_of(block + 8, HARD_STATE_BYTES - 8));
        uint64_t sequence = get_u64(&in);
        if (sequence <= newest)
            continue;
        newest = sequence;
        log->node = get_u64(&in);
        log->hard.term.n = get_u64(&in);
        log->hard.vote.n = get_u64(&in);
        log->hard.voted = get_u8(&in) != 0;
        log->hard.recovering = get_u8(&in) != 0;
        log->hard.floor.known = get_u8(&in) != 0;
        log->hard.floor.index.n = get_u64(&in);
        log->hard.floor.term.n = get_u64(&in);
        log->segment_due = get_u64(&in);
        cut = get_u64(&in);
    }
    /*
     * The file holds two generations of the hard state, in two blocks each. Both generations must
     * be readable, because an unreadable one may have been the newer. A nonzero `cut` means that a
     * repair of the log was interrupted, which this reader cannot finish.
     */
    return generations == 3 && cut == 0 ? 0 : -EBADMSG;
}

static struct bytes from(struct bytes segment, size_t offset)
{
    return offset < segment.len ? bytes_of(segment.at + offset, segment.len - offset)
                                : bytes_of(nullptr, 0);
}

/* Returns the undamaged header that `bytes` begin with, or zeros. The payload is not checked. */
static struct record header_of(struct bytes bytes)
{
    if (record_version(bytes) != FORMAT)
        return (struct record){.length = 0};
    struct record record = record_head_fields(bytes);
    struct reader in = reader_of(from(bytes, RECORD_HEADER_BYTES));
    record.payload = get_raw(&in, record.length);
    return record;
}

/*
 * Initializes the reader from the log's first SEGMENT record. Returns false if that record belongs
 * to another node or has no valid cluster name.
 */
static bool begin_with(struct legacy_log *log, const struct record *record)
{
    struct reader in = reader_of(record->payload);
    uint64_t node = get_u64(&in);
    (void)get_raw(&in, 16); /* the number and the size of the segment */
    struct bytes cluster = get_bytes(&in);
    if (node != log->node || cluster.len == 0 || cluster.len >= sizeof(log->cluster))
        return false;
    memcpy(log->cluster, cluster.at, cluster.len);
    log->generation = record->generation;
    log->synced = record->synced;
    return true;
}

/* Returns true if the record validly continues the log. Format 2 has no configuration entries. */
static bool follows(struct legacy_log *log, const struct record *record)
{
    if (record->sequence == 0 || record->index.n > RAFT_INDEX_MAX ||
        (record->type != RECORD_HEADER_MIRROR && record->length > RAFT_ENTRY_BYTES_MAX) ||
        !record_is_payload(record, record->payload))
        return false;
    if (log->sequence == 0)
        return record->type == RECORD_SEGMENT && begin_with(log, record);
    if (record->generation != log->generation || record->sequence != log->sequence + 1 ||
        record->previous_crc != log->crc)
        return false;
    if (record->type == RECORD_TRUNCATE)
        return record->index.n > 0 && record->index.n <= log->last.n;
    return record->type != RECORD_ENTRY ||
           (record->index.n == log->last.n + 1 && record->term.n >= log->last_term.n &&
            (record->kind == RAFT_NOOP || record->kind == RAFT_COMMAND));
}

/*
 * The valid records of a segment end at `offset`. Returns true if that is a normal end or a torn
 * write, and false if acknowledged records may be damaged. Two conditions must hold for true: the
 * record at `offset` reaches into a sector that was never written, and no record of a later flush
 * follows it.
 */
static bool may_end(const struct legacy_log *log, uint64_t number, struct bytes segment,
                    size_t offset)
{
    size_t end = offset + record_bytes(header_of(from(segment, offset)).length);
    bool unused = offset >= segment.len;
    for (size_t at = offset - offset % SECTOR_BYTES; at < segment.len; at += SECTOR_BYTES) {
        struct record later = header_of(from(segment, at));
        if (later.generation == log->generation && later.synced > log->synced)
            return false;
        unused |= at < end && record_is_unused(from(segment, at), log->generation, number, at);
    }
    /* A new log has no record yet, so its unused sectors cannot be verified and are accepted. */
    return unused || log->segment_due == 0;
}

int legacy_log_segment(struct legacy_log *log, uint64_t number, struct bytes segment,
                       legacy_log_each *each, void *context)
{
    size_t offset = 0;
    for (;;) {
        struct record record = header_of(from(segment, offset));
        if (!follows(log, &record))
            return may_end(log, number, segment, offset) ? 0 : -EBADMSG;
        if (log->sequence == 0)
            record.type = RECORD_RESET;
        log->segment = number;
        log->sequence = record.sequence;
        log->crc = record.header_crc;
        offset += record_bytes(record.length);
        size_t fill = (SECTOR_BYTES - offset % SECTOR_BYTES) % SECTOR_BYTES;
        struct reader rest = reader_of(from(segment, offset));
        if (record_is_zero(get_raw(&rest, fill)))
            offset += fill;
        if (record.type == RECORD_HEADER_MIRROR)
            log->synced = record.sequence;
        if (record.type < RECORD_ENTRY || record.type > RECORD_RESET)
            continue;
        log->last.n = record.index.n - (record.type == RECORD_TRUNCATE);
        log->last_term = record.term;
        if (record.kind == RAFT_COMMAND && record.length >= FSM_REQUEST_HEAD_BYTES) {
            record.payload.at = memcpy(log->payload, record.payload.at, record.length);
            log->payload[FSM_REQUEST_HEAD_BYTES - 1] = USERS_TIME_MIGRATED;
        }
        int result = term_less(log->hard.term, record.term) ? -EBADMSG : each(context, &record);
        if (result != 0)
            return result;
    }
}

bool legacy_log_is_whole(const struct legacy_log *log)
{
    return log->segment >= log->segment_due;
}
