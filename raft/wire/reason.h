/* Why a call was refused. It is sent to workers (call.h) and to forwarding nodes (peer.h). */
#ifndef ROLLCALL_WIRE_REASON_H
#define ROLLCALL_WIRE_REASON_H

#include "raft/base/attr.h"

/* clang-format off */
#define CALL_REASONS(R) \
    R(CALL_NO_LEADER, 1, "no leader is known") \
    R(CALL_BUSY,      2, "too many requests are waiting") \
    R(CALL_STOPPING,  3, "the node is shutting down") \
    R(CALL_DISK_FULL, 4, "the disk of the node is full") \
    R(CALL_INVALID,   5, "the node could not read the request") \
    R(CALL_BEHIND,    6, "this node has not yet reached the requested index or cursor") \
    R(CALL_STATE_GONE, 7, "no node has the users any more: the data of every Redis was lost") \
    R(CALL_FORMAT,    8, \
      "this request needs every node of the cluster to be upgraded first") \
    R(CALL_LIMIT,     9, \
      "this directory has too many requests, streams, scans, or large or costly writes under way") \
    R(CALL_TOO_COSTLY, 10, "the filter takes too much work for one resource") \
    R(CALL_FROZEN,   11, "this directory is frozen, so it takes no writes for now") \
    R(CALL_REMOVED,  12, "this node was removed from the cluster") \
    R(CALL_DISK_STALLED, 13, "the disk of the node is too slow or hangs") \
    R(CALL_LOG_BUSY, 14, "the cluster is busy with other writes") \
    R(CALL_TRIAL,    15, "this cluster is a trial of a restore, so it runs no source") \
    R(CALL_NO_BASE,  16, "the node does not hold this base, so take a full backup")
/* clang-format on */

#define CALL_ENUM_VALUE(name, number, text) name = number,
enum call_reason { CALL_REASONS(CALL_ENUM_VALUE) };

/* Returns the message for an enum call_reason, or nullptr for an unknown number. */
const char *call_reason_text(uint8_t reason);

#endif
