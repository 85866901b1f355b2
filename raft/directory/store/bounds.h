/* What bounds the size of the state and its work. */
#ifndef ROLLCALL_DIRECTORY_BOUNDS_H
#define ROLLCALL_DIRECTORY_BOUNDS_H

#include "raft/base/siphash.h"

/* How many answers are remembered: over a minute of writes at 30,000 a second. */
#define STATE_ANSWERS_MAX (UINT64_C(1) << 21)
/* The bytes that a directory may keep in each expiring table (LASTS in tables.h): its quota divided
 * by STATE_RETAINED_PART, but at least the minimum. Without a quota, the last constant applies. */
#define STATE_RETAINED_PART            4u
#define STATE_RETAINED_BYTES_MIN       (UINT64_C(1) << 20)
#define STATE_RETAINED_BYTES_UNLIMITED (UINT64_C(256) << 20)
/* Rows that expire from each such table per applied entry, so that a backlog shrinks. */
#define STATE_EXPIRE_AT_ONCE 16u
/* An EXPIRE command removes up to this many times STATE_EXPIRE_AT_ONCE rows. */
#define STATE_EXPIRE_ROUNDS 16u
/* A write that deactivates a user may exceed the quota by this many bytes. */
#define STATE_DISABLE_BYTES_MAX 1024u
/* A write that removes a group member may exceed the quota by the quota divided by this number. */
#define STATE_RESERVE_PART 8u
/* How many parts of unfinished commands a directory keeps, and how long in the log's time. */
#define STATE_STAGES_MAX UINT64_C(512)
#define STATE_STAGE_MS   UINT64_C(60000)
/* How many secrets a token may get by retries, and how many rows one SWEEP removes at most. From
 * FORMAT_BOUNDS, a document counts as one more row for each STATE_SWEEP_ROW_BYTES. */
#define STATE_SECRETS_MAX     8u
#define STATE_SWEEP_ROWS_MAX  1024u
#define STATE_SWEEP_ROW_BYTES 128u

/* Sets the key under which request ids are hashed, so that clients cannot provoke collisions. A
 * process calls it before it makes a state. Nothing that leaves the process depends on the key. */
void state_hash_with(struct siphash_key key);

#endif
