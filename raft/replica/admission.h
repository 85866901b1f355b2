/*
 * Admission control: decides which writes the leader proposes now, and which wait. Entries are
 * applied in order, so whatever one account (struct fsm_cost) has in the log holds up all others.
 *
 *  1. The work of an applied entry is charged to its account, which may put the account on hold
 *     (base/fair.h). No write of an account on hold is admitted.
 *  2. A write is admitted while its account's unapplied entries are expected to take less than
 *     ADMISSION_WORK.
 *  3. A write that is expected to take more is large. Until a large entry is applied, no write is
 *     admitted: a write behind it in the log would wait just as long, would hold up the reads that
 *     it concerns, and could not be refused any more. Large writes wait in the fair queue, and each
 *     takes a whole turn, however little work it turns out to be. All admitted small writes go
 *     before it.
 *  4. The requests of an account are its admitted writes and its reads at all nodes. An account
 *     whose writes wait for a large entry cannot send more requests, so each tick of waiting counts
 *     as one request.
 *
 * None of this is replicated: a new leader begins without holds.
 */
#ifndef ROLLCALL_REPLICA_ADMISSION_H
#define ROLLCALL_REPLICA_ADMISSION_H

#include "raft/base/fair.h"
#include "raft/wire/peer.h"

#define ADMISSION_WORK (16 * WORK_MS)
/*
 * The size of the hash table that counts unapplied entries by subject, which is what a command
 * changes (struct fsm_cost). A write whose subject has such an entry is estimated at `work_max`
 * instead of `work`, so a hash collision only makes an estimate too high.
 */
#define ADMISSION_SUBJECTS 16384u

TAILQ_HEAD(admitted_list, admitted);

struct admission {
    struct fair fair;
    struct admitted_list entries;          /* admitted but not applied, in log order */
    bool has_large;                        /* One of `entries` is large (rule 3 above). */
    uint32_t subjects[ADMISSION_SUBJECTS]; /* the number of `entries` for each subject hash */
};

void admission_init(struct admission *admission);
void admission_done(struct admission *admission);

bool admission_is_large(const struct admission *admission, const struct fsm_cost *cost);
/* Returns the earliest time to admit the write, or UINT64_MAX if an entry must be applied first. */
uint64_t admission_due_ms(const struct admission *admission, const struct fsm_cost *cost);

/*
 * If the write is large (rule 3 above), keeps `item` in its account's queue and returns true.
 * Otherwise takes `item` out of the queue and returns false. The caller removes the item when the
 * write is sent or ends.
 */
bool admission_queue(struct admission *admission, const struct fsm_cost *cost,
                     struct fair_item *item, uint64_t now_ms);
/* Returns the large write that is admitted now, or nullptr. */
struct fair_item *admission_next(const struct admission *admission, uint64_t now_ms);

/* Counts an admitted write as entry `index`. Returns false if there is no memory. */
[[nodiscard]] bool admission_add(struct admission *admission, const struct fsm_cost *cost,
                                 uint64_t index, uint64_t now_ms);
/* Forgets the entries from `index` on, which did not go into the log, or may be replaced. */
void admission_cancel(struct admission *admission, uint64_t index);
void admission_applied(struct admission *admission, uint64_t index, uint64_t work, uint64_t now_ms);

/*
 * These count reads and waiting writes as requests of their accounts (rule 4 above). Call
 * admission_count_wait each tick for each waiting write.
 */
void admission_count_reads(struct admission *admission, const struct peer_reads *reads,
                           uint64_t now_ms);
void admission_count_wait(struct admission *admission, const struct fsm_cost *cost,
                          uint64_t now_ms);

#endif
