/* Limits on the size of the replicated state, and on the work of applying an entry. */
#ifndef ROLLCALL_DIRECTORY_BOUNDS_H
#define ROLLCALL_DIRECTORY_BOUNDS_H

#include "raft/base/siphash.h"

/* How many answers are remembered: over a minute of writes at 30,000 a second. */
#define STATE_ANSWERS_MAX (UINT64_C(1) << 21)
/* In each table whose rows expire (LASTS in tables.h), a directory may keep its quota divided by
 * STATE_RETAINED_PART, but at least STATE_RETAINED_BYTES_MIN. A directory without a quota may keep
 * STATE_RETAINED_BYTES_UNLIMITED. */
#define STATE_RETAINED_PART            4u
#define STATE_RETAINED_BYTES_MIN       (UINT64_C(1) << 20)
#define STATE_RETAINED_BYTES_UNLIMITED (UINT64_C(256) << 20)
/* How many expired rows each applied entry removes from a table (see retention.c). */
#define STATE_EXPIRE_AT_ONCE 16u
/* An EXPIRE command removes up to this many times STATE_EXPIRE_AT_ONCE rows. */
#define STATE_EXPIRE_ROUNDS 16u
/* A write that deactivates a user may exceed the quota by this many bytes. */
#define STATE_DISABLE_BYTES_MAX 1024u
/* A write that removes a group member may exceed the quota by the quota divided by this number. */
#define STATE_RESERVE_PART 8u
/* A large command arrives in parts (scim/stages.c). A directory keeps at most this many parts, each
 * for this long. */
#define STATE_STAGES_MAX UINT64_C(512)
#define STATE_STAGE_MS   UINT64_C(60000)
/*
 * STATE_SECRETS_MAX is the most secrets of one token. Each retry of its creation adds one.
 *
 * STATE_SWEEP_ROWS_MAX is the most rows that one SWEEP command removes. From FORMAT_BOUNDS on, a
 * large row counts as several: one more for every STATE_SWEEP_ROW_BYTES of its document.
 */
#define STATE_SECRETS_MAX     8u
#define STATE_SWEEP_ROWS_MAX  1024u
#define STATE_SWEEP_ROW_BYTES 128u

/* Sets the key under which request ids are hashed, so that clients cannot provoke collisions. A
 * process calls it before it makes a state. Nothing that leaves the process depends on the key. */
void state_hash_with(struct siphash_key key);

#endif
