#include "raft/wal/segments.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEMPORARY_NAME "next.tmp"
#define FILL_BYTES     (256u << 10)

void wal_segment_name(uint64_t number, char ret_name[WAL_NAME_BYTES])
{
    int len = snprintf(ret_name, WAL_NAME_BYTES, "%016" PRIx64 ".wal", number);
    assert(len == 20);
}

/* Other names are passed over. */
static int add_name(void *context, const char *name)
{
    struct wal_listing *listing = context;
    char same[WAL_NAME_BYTES];
    uint64_t number = strtoull(name, nullptr, 16);
    wal_segment_name(number, same);
    if (strcmp(name, same) != 0)
        return 0;
    if (listing->count == WAL_SEGMENTS_MAX)
        return -EMFILE;
    listing->number[listing->count++] = number;
    return 0;
}

static int by_number(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return x < y ? -1 : x > y;
}

int wal_segments_list(struct disk *disk, struct wal_listing *ret_listing)
{
    ret_listing->count = 0;
    int result = disk->ops->list(disk, add_name, ret_listing);
    qsort(ret_listing->number, ret_listing->count, sizeof(ret_listing->number[0]), by_number);
    return result;
}

int wal_segment_open(struct disk *disk, uint64_t number, int *ret_file)
{
    char name[WAL_NAME_BYTES];
    wal_segment_name(number, name);
    return disk->ops->open(disk, name, false, ret_file);
}

int wal_segment_load(struct disk *disk, int file, uint64_t offset, uint8_t *bytes, size_t len)
{
    int result = disk->ops->read(disk, file, offset, bytes, len);
    if (result != -EIO)
        return result;
    size_t lost = 0;
    for (size_t at = 0; at < len; at += DISK_SECTOR_BYTES) {
        size_t n = len - at < DISK_SECTOR_BYTES ? len - at : DISK_SECTOR_BYTES;
        result = disk->ops->read(disk, file, offset + at, bytes + at, n);
        if (result != 0 && result != -EIO)
            return result;
        lost += result != 0;
        if (result != 0)
            memset(bytes + at, 0, n);
    }
    return lost * DISK_SECTOR_BYTES < len ? 0 : -EIO; /* all of it: the disk is gone */
}

void wal_unused_put(uint8_t *bytes, size_t len, uint64_t generation, uint64_t number,
                    uint64_t offset)
{
    for (size_t at = 0; at + DISK_SECTOR_BYTES <= len; at += DISK_SECTOR_BYTES) {
        struct writer out = writer_of(bytes + at, DISK_SECTOR_BYTES);
        record_unused_put(&out, generation, number, offset + at);
    }
}

/* Each sector says that it is not used; see wire/record.h. */
static int write_unused(struct disk *disk, int file, uint64_t generation, uint64_t number,
                        uint32_t size)
{
    void *memory;
    uint32_t most = size < FILL_BYTES ? size : FILL_BYTES;
    if (posix_memalign(&memory, 4096, most) != 0)
        return -ENOMEM;
    uint8_t *bytes = memory;
    memset(bytes, 0, most);
    int result = 0;
    for (uint32_t at = 0; at < size && result == 0;) {
        uint32_t len = size - at < most ? size - at : most;
        wal_unused_put(bytes, len, generation, number, at);
        result = disk->ops->write(disk, file, at, bytes, len);
        at += len;
    }
    free(memory);
    return result == 0 ? disk->ops->sync(disk, file) : result;
}

int wal_segment_make(struct disk *disk, uint64_t generation, uint64_t number, uint32_t size,
                     int *ret_file)
{
    char name[WAL_NAME_BYTES];
    wal_segment_name(number, name);
    int file;
    int result = disk->ops->open(disk, TEMPORARY_NAME, true, &file);
    if (result != 0)
        return result;
    disk->ops->go_direct(disk, file);
    result = write_unused(disk, file, generation, number, size);
    if (result == 0)
        result = disk->ops->rename(disk, TEMPORARY_NAME, name);
    if (result == 0)
        result = disk->ops->sync_directory(disk);
    if (result != 0) {
        (void)!disk->ops->close(disk, file);
        (void)!disk->ops->remove(disk, TEMPORARY_NAME);
        return result;
    }
    *ret_file = file;
    return 0;
}

int wal_segment_remove(struct disk *disk, uint64_t number)
{
    char name[WAL_NAME_BYTES];
    wal_segment_name(number, name);
    int result = disk->ops->remove(disk, name);
    return result == 0 ? disk->ops->sync_directory(disk) : result;
}
