/* What a newer version of Rollcall leaves in a log. */
#ifndef ROLLCALL_TESTS_WAL_NEWER_H
#define ROLLCALL_TESTS_WAL_NEWER_H

#include "raft/wal/disk.h"

/* Appends a command that this version cannot decode to the log of a node that is down. */
void newer_append(struct disk *disk, const char *cluster, uint64_t node, uint32_t segment_bytes);

#endif
