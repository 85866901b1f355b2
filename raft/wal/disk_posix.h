/* The disk behind disk.h that is one: a directory of the file system. */
#ifndef ROLLCALL_WAL_DISK_POSIX_H
#define ROLLCALL_WAL_DISK_POSIX_H

#include "raft/wal/disk.h"

struct disk_posix {
    struct disk disk;
    int directory;        /* descriptor */
    int lock;             /* descriptor of the file "lock", held against a second process */
    bool copies_on_write; /* overwriting a file needs free space, so a full disk ends the node */
};

/*
 * Opens the directory, made if need be, and locks it: -EWOULDBLOCK when another process has it.
 * Turns copy-on-write off for the log where the file system permits it.
 * The functions may be called from any one thread at a time.
 */
[[nodiscard]] int disk_posix_open(struct disk_posix *disk, const char *path);
void disk_posix_close(struct disk_posix *disk);

#endif
