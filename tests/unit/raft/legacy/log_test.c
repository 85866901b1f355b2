/* The log of release f6ed74a, torn and damaged. tests/e2e/storage/formats_test.c migrates real
 * ones. */
#include "raft/legacy/legacy.h"

#include "raft/base/crc32c.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <string.h>

#define SECTOR     ((size_t)512)
#define GENERATION 7u

static uint8_t segment[16 * SECTOR];
static struct record tail; /* the last record that was written */
static struct writer out;

static void mark_unused(size_t sector)
{
    struct writer mark = writer_of(segment + sector * SECTOR, SECTOR);
    memset(mark.at, 0, SECTOR);
    record_unused_put(&mark, GENERATION, 1, sector * SECTOR);
}

static void put(enum record_type type, uint64_t index, uint64_t term, struct bytes payload)
{
    struct record record = {.type = type,
                            .kind = type == RECORD_ENTRY ? RAFT_COMMAND : 0,
                            .index = {index},
                            .term = {term},
                            .synced =
                                tail.type == RECORD_HEADER_MIRROR ? tail.sequence : tail.synced,
                            .generation = GENERATION,
                            .sequence = tail.sequence + 1,
                            .previous_crc = tail.header_crc,
                            .payload = payload};
    struct writer crc = writer_of(out.at, 4);
    record_put(&out, &record);
    crc.start[10] = 2;
    record.header_crc = crc32c(0, bytes_of(crc.start + 4, RECORD_HEADER_BYTES - 4));
    put_u32(&crc, record.header_crc);
    tail = record;
}

static void fill_sector(void)
{
    while (writer_len(&out) % SECTOR != 0)
        put_u8(&out, 0);
}

static void end_block(void)
{
    fill_sector();
    put(RECORD_HEADER_MIRROR, tail.index.n, tail.term.n, bytes_of_text("headers"));
    fill_sector();
}

/* Sectors 0 and 1 begin the log after entry 10. Sectors 2 and 3 hold the entries 11 and 12.
 * Sectors 4 to 6 replace entry 12 by a long one of the next term. */
static void write_log(void)
{
    static const uint8_t owner[] = {[0] = 1, [24] = 1, [28] = 'c'}, large[600] = {1};
    for (size_t i = 0; i < sizeof(segment) / SECTOR; i++)
        mark_unused(i);
    out = writer_of(segment, sizeof(segment));
    tail = (struct record){.sequence = 0};
    put(RECORD_SEGMENT, 10, 1, bytes_of(owner, sizeof(owner)));
    end_block();
    put(RECORD_ENTRY, 11, 1, bytes_of_text("eleven"));
    put(RECORD_ENTRY, 12, 1, bytes_of_text("twelve"));
    end_block();
    put(RECORD_TRUNCATE, 12, 1, bytes_of_text(""));
    put(RECORD_ENTRY, 12, 2, bytes_of(large, sizeof(large)));
    end_block();
}

static int count(void *context, const struct record *record)
{
    (void)record;
    ++*(int *)context;
    return 0;
}

/* Returns the number of records that were given, or the error. */
static int read_log(struct legacy_log *log)
{
    int records = 0;
    *log = (struct legacy_log){.node = 1, .hard.term = {2}, .segment_due = 1};
    int result = legacy_log_segment(log, 1, bytes_of(segment, sizeof(segment)), count, &records);
    return result != 0 ? result : records;
}

Test(legacy_log, gives_its_start_and_all_entries_and_truncations)
{
    struct legacy_log log;
    write_log();
    cr_assert_eq(read_log(&log), 5);
    cr_assert(log.last.n == 12 && log.last_term.n == 2 && legacy_log_is_whole(&log));
    cr_assert_str_eq(log.cluster, "c");
    log.segment_due = 2;
    cr_assert_not(legacy_log_is_whole(&log));
}

Test(legacy_log, ends_before_a_torn_write_but_not_before_a_later_block)
{
    static const int records[] = {-EBADMSG, -EBADMSG, -EBADMSG, -EBADMSG, 3, 4, 5};
    struct legacy_log log;
    for (size_t sector = 0; sector < ARRAY_LEN(records); sector++) {
        write_log();
        mark_unused(sector);
        cr_assert_eq(read_log(&log), records[sector], "sector %zu", sector);
    }
}

Test(legacy_log, never_drops_an_entry_because_of_damage)
{
    struct legacy_log log;
    for (size_t at = 0; at < 8 * SECTOR; at++) {
        write_log();
        segment[at] ^= 4;
        int flipped = read_log(&log);
        memset(segment + at, 0, 8 * SECTOR - at);
        int zeroed = read_log(&log);
        if ((flipped != 5 && flipped != -EBADMSG) || zeroed != -EBADMSG)
            cr_assert(at >= 7 * SECTOR && flipped == 5 && zeroed == 5, "offset %zu", at);
    }
}
