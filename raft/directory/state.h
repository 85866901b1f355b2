/*
 * The replicated state: directories, their users and tokens, and the answers to recent requests.
 * It is pure and deterministic: the same entries give the same rows on every node. It knows nothing
 * of consensus; `index` is a number that the driver hands in, and that rises with each entry.
 *
 * tables.h lists what is stored, query.h reads it, and fsm.h makes it the driver's state machine.
 * Running out of memory ends the process. One thread at a time may use a state and its views.
 */
#ifndef ROLLCALL_DIRECTORY_STATE_H
#define ROLLCALL_DIRECTORY_STATE_H

#include "raft/base/siphash.h"
#include "raft/directory/command.h"
#include "raft/directory/view.h"
#include "raft/map/fsm.h"

/* The cluster's formats (wire/peer.h) with which tombstones begin; then directories, tokens and the
 * times of users; and then events, and the bounds in bytes of what a directory leaves behind. */
#define STATE_FORMAT_TOMBSTONES 3u
#define STATE_FORMAT_ROWS       4u
#define STATE_FORMAT_BOUNDS     5u

/* How many answers are remembered: over a minute of writes at 30,000 a second. */
#define STATE_ANSWERS_MAX (UINT64_C(1) << 21)
/* In each table that LASTS (tables.h), a directory keeps this part of its quota, but at least the
 * minimum; or the last amount if it has no quota. */
#define STATE_RETAINED_PART            4u
#define STATE_RETAINED_BYTES_MIN       (UINT64_C(1) << 20)
#define STATE_RETAINED_BYTES_UNLIMITED (UINT64_C(256) << 20)
/* So many rows of each such table expire with an entry, so a backlog shrinks. */
#define STATE_EXPIRE_AT_ONCE 16u
/* One EXPIRE takes at most so many times as many. */
#define STATE_EXPIRE_ROUNDS 16u
/* A write that disables a user may add this much beyond the quota. */
#define STATE_DISABLE_BYTES_MAX 1024u
/* How many parts of unfinished commands a directory keeps, and how long in the log's time. */
#define STATE_STAGES_MAX UINT64_C(512)
#define STATE_STAGE_MS   UINT64_C(60000)
/* How many secrets a token may get by retries, and how many rows one SWEEP removes at most. From
 * STATE_FORMAT_BOUNDS, a document counts as one more row for each STATE_SWEEP_ROW_BYTES. */
#define STATE_SECRETS_MAX     8u
#define STATE_SWEEP_ROWS_MAX  1024u
#define STATE_SWEEP_ROW_BYTES 128u

struct state;

/* Sets the key under which request ids are hashed, so that clients cannot provoke collisions. A
 * process calls it before it makes a state. Nothing that leaves the process depends on the key. */
void state_hash_with(struct siphash_key key);

/*
 * Returns a state with the empty directory `default`. `answers_max` is STATE_ANSWERS_MAX. Tests use
 * less, which then also limits keys and tombstones; it must be a positive multiple of 64.
 */
struct state *state_new(uint64_t answers_max);
void state_free(struct state *state); /* It accepts NULL. Pinned views stay valid. */

/* Returns the current version. The pointer stays valid, and the next entry changes the view. */
const struct state_view *state_view(const struct state *state);

/*
 * Applies the request of entry `index`. The answer borrows from the state until its next change.
 * apply.c has the order of the checks.
 */
struct users_answer state_apply(struct state *state, uint64_t index,
                                const struct users_request *request);
/*
 * Does the same, but returns false if the entry is unfinished after about `budget` of work. It must
 * then be called again with the same entry before any other is applied. Until it returns true,
 * every function shows the version before the entry. The result does not depend on `budget`.
 */
NODISCARD bool state_apply_slice(struct state *state, uint64_t index,
                                 const struct users_request *request, uint64_t budget,
                                 struct users_answer *ret_answer);
/* Applies an entry without a request. `format` is the one that the entry sets, or 0. */
void state_skip(struct state *state, uint64_t index, uint32_t format);

/*
 * Returns true if a request with this id was applied and its answer is remembered. With a
 * `command`, the answer is DENIED if its token is no longer accepted, and ID_REUSED if the
 * remembered request had another command.
 */
bool state_answered(const struct state *state, const struct request_id *id,
                    const struct users_command *command, struct users_answer *ret_answer);

/*
 * Loading fills a new state with rows in any order; see `load` and `loaded` in map/fsm.h.
 * state_load_end takes the place of `loaded` for the readers of earlier formats, which have
 * verified their own digest. It sets `bytes` and `keys_bytes` of each directory from the rows.
 */
NODISCARD int state_load(struct state *state, const struct row *row);
NODISCARD int state_load_end(struct state *state, uint64_t index);

/*
 * A restored state advances its index and all its counters of ids in two steps, past anything that
 * the old cluster may have issued after the state was saved. Each skips up to STATE_LIFE_SPREAD.
 *
 *   1. state_begin_life skips at least STATE_LIFE, to a provisional index: a multiple of
 *      STATE_PROVISIONAL. Its seed comes from the backup, so all nodes of the new cluster agree on
 *      it before they have met. False: not enough ids are left, and nothing was changed.
 *   2. state_move_to_base goes on to the base, an odd index, where the cluster's log begins. Its
 *      seed comes from the new cluster's random id, so no two restores have the same base.
 *
 * A state whose index is not provisional is at its base already.
 */
#define STATE_LIFE        (UINT64_C(1) << 40)
#define STATE_LIFE_SPREAD (UINT64_C(1) << 45)
#define STATE_PROVISIONAL (UINT64_C(1) << 24)
NODISCARD bool state_begin_life(struct state *state, uint64_t seed);
uint64_t state_base(const struct state *state, uint64_t seed);
void state_move_to_base(struct state *state, uint64_t seed);

/* Asserts every invariant by walking over the whole state. It is for tests. */
void state_check(const struct state *state);

#endif
