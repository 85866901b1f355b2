/*
 * Padding each flush to 4096 bytes would protect the log as well as tail copies do (tail_copy.h).
 * But padding needs a new record type, which earlier releases cannot read, so a node could no
 * longer be downgraded.
 */
#include "raft/wal/tail_copy.h"

#include "raft/base/crc32c.h"

#include <string.h>

#define END_OFFSET (DISK_PAGE_BYTES - 8)
#define CRC_OFFSET (DISK_PAGE_BYTES - 4)

uint64_t wal_tail_copies_offset(uint64_t size)
{
    bool fits = size % DISK_PAGE_BYTES == 0 && size >= 2 * WAL_TAIL_COPIES_BYTES;
    return fits ? size - WAL_TAIL_COPIES_BYTES : size;
}

static uint32_t checksum(const uint8_t *page, uint64_t generation, uint64_t segment)
{
    uint8_t place[16];
    struct writer out = writer_of(place, sizeof(place));
    put_u64(&out, generation);
    put_u64(&out, segment);
    return crc32c(crc32c(0, writer_bytes(&out)), bytes_of(page, CRC_OFFSET));
}

void wal_tail_copy_seal(uint8_t page[DISK_PAGE_BYTES], uint64_t generation, uint64_t segment,
                        uint64_t end)
{
    assert(end % 8 == 0 && end <= UINT32_MAX);
    size_t len = end % DISK_PAGE_BYTES;
    memset(page + len, 0, END_OFFSET - len);
    struct writer out = writer_of(page + END_OFFSET, 8);
    put_u32(&out, (uint32_t)end);
    put_u32(&out, checksum(page, generation, segment));
}

bool wal_tail_copy_decode(const uint8_t page[DISK_PAGE_BYTES], uint64_t generation,
                          uint64_t segment, uint64_t *ret_end)
{
    struct reader in = reader_of(bytes_of(page + END_OFFSET, 8));
    uint32_t end = get_u32(&in);
    if (end == 0 || end % 8 != 0 || get_u32(&in) != checksum(page, generation, segment))
        return false;
    *ret_end = end;
    return true;
}

/* Reads the generation from the segment's first record or, if that is torn, from a tail copy. */
static bool find_generation(const uint8_t *bytes, uint64_t first_copy, uint64_t *ret_generation)
{
    const uint64_t offsets[] = {0, first_copy, first_copy + DISK_PAGE_BYTES};
    for (size_t i = 0; i < ARRAY_LEN(offsets); i++) {
        struct record record;
        if (record_head_get(bytes_of(bytes + offsets[i], RECORD_HEADER_BYTES), &record) ==
                RECORD_OK &&
            record.type == RECORD_SEGMENT) {
            *ret_generation = record.generation;
            return true;
        }
    }
    return false;
}

static void restore_page(uint8_t *bytes, const uint8_t *page, uint64_t end,
                         struct wal_tail_copies *copies)
{
    uint64_t offset = wal_page_of(end);
    if (memcmp(bytes + offset, page, (size_t)(end - offset)) != 0) {
        memcpy(bytes + offset, page, (size_t)(end - offset));
        if (copies->restored == 0 || copies->restored_page[0] != offset)
            copies->restored_page[copies->restored++] = offset;
    }
    if (copies->valid++ == 0 || end < copies->oldest_end)
        copies->oldest_end = end;
    if (end > copies->newest_end)
        copies->newest_end = end;
}

struct wal_tail_copies wal_tail_copies_restore(uint8_t *bytes, uint64_t size, uint64_t segment)
{
    struct wal_tail_copies copies = {.complete = true};
    uint64_t first = wal_tail_copies_offset(size), generation, end;
    if (first == size || !find_generation(bytes, first, &generation))
        return copies;
    for (uint64_t at = first; at < size; at += DISK_PAGE_BYTES) {
        if (wal_tail_copy_decode(bytes + at, generation, segment, &end) && end <= first)
            restore_page(bytes, bytes + at, end, &copies);
        else if (!record_is_unused(bytes_of(bytes + at, DISK_PAGE_BYTES), generation, segment, at))
            copies.complete = false;
    }
    if (copies.valid > 0) {
        memset(bytes + first, 0, WAL_TAIL_COPIES_BYTES);
        wal_unused_put(bytes + first, WAL_TAIL_COPIES_BYTES, generation, segment, first);
    }
    return copies;
}
