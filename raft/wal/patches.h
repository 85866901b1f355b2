/* Writing in place what is damaged. For raft/wal only. */
#ifndef ROLLCALL_WAL_PATCHES_H
#define ROLLCALL_WAL_PATCHES_H

#include "raft/wal/segments.h"

/* Bytes that shall stand somewhere and do not. */
struct wal_patch {
    uint64_t segment, offset;
    uint32_t len;
    uint8_t bytes[WAL_OWNER_BYTES];
};

struct wal_patches {
    struct wal_patch *at; /* who has the patches frees it */
    size_t count, capacity;
    bool out_of_memory; /* one is missing: wal_patches_apply fails */
};

void wal_patches_add(struct wal_patches *patches, uint64_t segment, uint64_t offset,
                     struct bytes bytes);
/* Writes all of them, in whole sectors, and syncs each file. */
[[nodiscard]] int wal_patches_apply(struct disk *disk, const struct wal_patches *patches);

/* Opens a segment for wal_patch_write. */
[[nodiscard]] int wal_patch_open(struct disk *disk, uint64_t segment, int *ret_file);
/* Writes the sectors that these bytes are in, the rest of them as it was; does not sync. */
[[nodiscard]] int wal_patch_write(struct disk *disk, int file, uint64_t offset, struct bytes bytes);
/* Syncs and closes it. */
[[nodiscard]] int wal_patch_close(struct disk *disk, int file);

#endif
