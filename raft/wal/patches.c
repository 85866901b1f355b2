#include "raft/wal/patches.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* Past the page cache, as the log is written: a page of it holds sectors of a later flush, too. */
int wal_patch_open(struct disk *disk, uint64_t segment, int *ret_file)
{
    int result = wal_segment_open(disk, segment, ret_file);
    if (result == 0)
        disk->ops->go_direct(disk, *ret_file);
    return result;
}

/* Safe against a crash in between: what is good in these sectors is written as it was. */
int wal_patch_write(struct disk *disk, int file, uint64_t offset, struct bytes bytes)
{
    uint64_t first = offset / DISK_SECTOR_BYTES * DISK_SECTOR_BYTES, size = 0;
    size_t len = (size_t)(wal_sector_after(offset + bytes.len) - first);
    void *memory;
    int result = disk->ops->size(disk, file, &size);
    if (result != 0)
        return result;
    if (posix_memalign(&memory, 4096, len) != 0)
        return -ENOMEM;
    memset(memory, 0, len);
    size_t there = size <= first ? 0 : size - first < len ? (size_t)(size - first) : len;
    if (there > 0)
        result = wal_segment_load(disk, file, first, memory, there);
    memcpy((uint8_t *)memory + (offset - first), bytes.at, bytes.len);
    if (result == 0 || result == -EIO)
        result = disk->ops->write(disk, file, first, memory, len);
    free(memory);
    return result;
}

int wal_patch_close(struct disk *disk, int file)
{
    int result = disk->ops->sync(disk, file);
    int closed = disk->ops->close(disk, file);
    return result == 0 ? closed : result;
}

void wal_patches_add(struct wal_patches *patches, uint64_t segment, uint64_t offset,
                     struct bytes bytes)
{
    if (patches->count == patches->capacity) {
        size_t capacity = patches->capacity == 0 ? 16 : 2 * patches->capacity;
        struct wal_patch *larger = realloc(patches->at, capacity * sizeof(*larger));
        if (larger == nullptr) {
            patches->out_of_memory = true;
            return;
        }
        patches->at = larger;
        patches->capacity = capacity;
    }
    struct wal_patch *new = &patches->at[patches->count++];
    assert(bytes.len <= sizeof(new->bytes));
    *new = (struct wal_patch){.segment = segment, .offset = offset, .len = (uint32_t)bytes.len};
    memcpy(new->bytes, bytes.at, bytes.len);
}

int wal_patches_apply(struct disk *disk, const struct wal_patches *patches)
{
    int result = patches->out_of_memory ? -ENOMEM : 0;
    for (size_t i = 0; i < patches->count && result == 0;) {
        uint64_t segment = patches->at[i].segment;
        int file;
        result = wal_patch_open(disk, segment, &file);
        if (result != 0)
            return result;
        for (; i < patches->count && patches->at[i].segment == segment && result == 0; i++)
            result = wal_patch_write(disk, file, patches->at[i].offset,
                                     bytes_of(patches->at[i].bytes, patches->at[i].len));
        if (result == 0)
            result = wal_patch_close(disk, file);
        else
            (void)!disk->ops->close(disk, file);
    }
    return result;
}
