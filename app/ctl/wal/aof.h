/*
 * Finds the torn end of an append-only file of Redis or Valkey. The file is a series of commands:
 *
 *     *2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n
 *
 * A power loss can leave a part of the last write, followed by zeros or garbage. The rules:
 *  1. The damage begins at the first command that is incomplete or malformed.
 *  2. If a valid command begins anywhere behind that point, the file is damaged and not torn. The
 *     search includes the bad command's own bytes, because a damaged length can span good commands.
 *  3. A transaction without its EXEC belongs to the torn end, because Redis never applies it.
 *
 * The file has no checksums, so damage inside a value is not found here. The node finds it, and a
 * snapshot that is too old for its log, when it loads the snapshot (raft/redis/snapshots.h).
 */
#ifndef ROLLCALL_CTL_WAL_AOF_H
#define ROLLCALL_CTL_WAL_AOF_H

#include "raft/base/bytes.h"

enum aof_state { AOF_WHOLE, AOF_TORN, AOF_DAMAGED };

struct aof_scan {
    enum aof_state state;
    size_t good_bytes; /* The length of the whole commands and transactions before any damage. */
};

struct aof_scan aof_scan(struct bytes file);

#endif
