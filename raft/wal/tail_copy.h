/*
 * Tail copies protect the log on a disk whose sectors have 4096 bytes (rule 17 of wal.h). Such a
 * sector is called a page here. Blocks are aligned to 512 bytes, so a flush may write to a page
 * that holds acknowledged records, and a power loss may destroy all of that page.
 *
 * The last two pages of a segment therefore hold no records, but one tail copy each:
 *
 *     offset  size
 *          0  4088  the page in which the log ends, up to `end`; then zeros
 *       4088     4  end: the offset in the segment at which the log ends, a multiple of 8
 *       4092     4  CRC-32C of the log's generation, the segment's number and the bytes before it
 *
 * The checksum includes the log's generation, which clients do not know. So a client cannot craft
 * an entry whose payload recovery would mistake for a tail copy.
 *
 * A flush overwrites the older copy, and one sync covers the copy and the block. So the copy of the
 * previous flush is durable, and is not written to, while the page is at risk.
 *
 * A downgrade cannot leave outdated copies behind: a release without tail copies takes them for
 * damaged unused sectors, and erases them before it appends. So a copy always comes from one of the
 * last two flushes.
 */
#ifndef ROLLCALL_WAL_TAIL_COPY_H
#define ROLLCALL_WAL_TAIL_COPY_H

#include "raft/wal/segments.h"

#define WAL_TAIL_COPIES       2u
#define WAL_TAIL_COPIES_BYTES ((size_t)WAL_TAIL_COPIES * DISK_PAGE_BYTES)

/* The offset of the page that holds `offset`. */
static inline uint64_t wal_page_of(uint64_t offset)
{
    return offset / DISK_PAGE_BYTES * DISK_PAGE_BYTES;
}

/* The offset of the first copy in a segment of this size; `size` if it is too small for copies. */
uint64_t wal_tail_copies_offset(uint64_t size);

/*
 * Turns `page`, which holds the log's last page up to `end`, into a tail copy: it adds the zero
 * padding, `end` and the checksum.
 */
void wal_tail_copy_seal(uint8_t page[DISK_PAGE_BYTES], uint64_t generation, uint64_t segment,
                        uint64_t end);
/* Returns false if `page` is not an undamaged tail copy of this segment. */
bool wal_tail_copy_decode(const uint8_t page[DISK_PAGE_BYTES], uint64_t generation,
                          uint64_t segment, uint64_t *ret_end);

/* What recovery learns from the two tail copies of a segment. */
struct wal_tail_copies {
    uint32_t valid;
    bool complete;       /* No copy is damaged, so nothing after newest_end was acknowledged. */
    uint64_t oldest_end; /* At most one block after this offset was acknowledged. */
    uint64_t newest_end;
    uint32_t restored; /* the number of pages that differed from their copy */
    uint64_t restored_page[WAL_TAIL_COPIES];
};

/* Restores the pages of a segment in memory from its copies, and marks the copies as unused. */
struct wal_tail_copies wal_tail_copies_restore(uint8_t *bytes, uint64_t size, uint64_t segment);

#endif
