/* Segments as files of a disk. Nothing here knows what the log is that they belong to. */
#ifndef ROLLCALL_WAL_SEGMENTS_H
#define ROLLCALL_WAL_SEGMENTS_H

#include "raft/wal/wal.h"

#define WAL_NAME_BYTES 24u

/* Most that the payload of a SEGMENT record takes. */
#define WAL_OWNER_BYTES 128u

/* The next sector's offset, at or after `offset`: where a block or its header mirror may begin. */
static inline uint64_t wal_sector_after(uint64_t offset)
{
    return (offset + DISK_SECTOR_BYTES - 1) / DISK_SECTOR_BYTES * DISK_SECTOR_BYTES;
}

struct wal_listing {
    uint32_t count;
    uint64_t number[WAL_SEGMENTS_MAX];
};

void wal_segment_name(uint64_t number, char ret_name[WAL_NAME_BYTES]);
/* Which there are, in order. -EMFILE: more than WAL_SEGMENTS_MAX. */
[[nodiscard]] int wal_segments_list(struct disk *disk, struct wal_listing *ret_listing);
[[nodiscard]] int wal_segment_open(struct disk *disk, uint64_t number, int *ret_file);
/* Reads; what cannot be read because the disk has lost it is zeros, sector by sector. */
[[nodiscard]] int wal_segment_load(struct disk *disk, int file, uint64_t offset, uint8_t *bytes,
                                   size_t len);
/* Makes one of unused sectors, durable under its name, and opens it. */
[[nodiscard]] int wal_segment_make(struct disk *disk, uint64_t generation, uint64_t number,
                                   uint32_t size, int *ret_file);
/* Durable when it returns. */
[[nodiscard]] int wal_segment_remove(struct disk *disk, uint64_t number);
/* Makes whole sectors of `bytes`, which will stand at `offset` of the segment, unused ones. */
void wal_unused_put(uint8_t *bytes, size_t len, uint64_t generation, uint64_t number,
                    uint64_t offset);

#endif
