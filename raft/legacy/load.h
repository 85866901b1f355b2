/* Loads a state that a release before 0.3 wrote. Only load.c and text.c include this. */
#ifndef ROLLCALL_LEGACY_LOAD_H
#define ROLLCALL_LEGACY_LOAD_H

#include "raft/directory/fsm.h"

/* The format of release f6ed74a. It stores a command's reply without the command's digest. */
#define LEGACY_FORMAT_FIRST 2u
/* The packed id of a tombstone has these bits set. */
#define LEGACY_TOMBSTONE (UINT64_C(0xff) << 56)
/* The first byte of a packed reply says whether a request id or an idempotency key names it. */
enum { LEGACY_OF_REQUEST_FIRST, LEGACY_OF_KEY, LEGACY_OF_FORGOTTEN_KEY, LEGACY_OF_REQUEST };

/* The counters stored with a state. `*_first` and `*_next` bound the replies' sequence numbers. */
/* clang-format off */
#define LEGACY_META_FIELDS(F) \
    F(u64, users) F(u64, next_id) F(u64, changed) F(u64, time_ms) \
    F(u64, answers_first) F(u64, answers_next) F(u64, keys_first) F(u64, keys_next) F(u64, digest)
/* clang-format on */
SCHEMA_STRUCT(legacy_meta, LEGACY_META_FIELDS)

struct fsm_legacy_load {
    struct state *state;
    uint32_t format;
    uint64_t index;
    struct legacy_meta meta;
    uint64_t users, floor, digest; /* user count, feed floor and digest loaded so far */
    struct map versions;           /* for snapshots: user id → log index of its last change */
};

/* These implement struct fsm_legacy_ops, except for `text`, which is in text.c. */
struct fsm_legacy_load *legacy_load_begin(struct fsm *fsm, uint32_t format, uint64_t index,
                                          const uint64_t numbers[FSM_LEGACY_NUMBERS]);
int legacy_load_packed(struct fsm_legacy_load *load, enum fsm_legacy_part part, struct bytes packed,
                       struct writer *why);
int legacy_load_end(struct fsm_legacy_load *load, struct writer *why);
void legacy_load_close(struct fsm_legacy_load *load);

/* Writes `phrase` to `why` as the reason that the load failed, and returns -EBADMSG. */
int legacy_refuse(struct writer *why, const char *phrase);

#endif
