/*
 * The shares of the log. Entries are applied in order, so whatever one client has in the log holds
 * up all others. The leader therefore proposes a write only if its share (struct fsm_cost) admits
 * it:
 *
 *  1. A share admits a write while its entries that are not applied yet are expected to take less
 *     than SHARE_WORK.
 *  2. A write that is expected to take more is large. Until a large entry is applied, no write of
 *     any share is admitted: in the log it would wait as long, would hold up the reads that it
 *     concerns, and could not be refused any more. Among large writes that wait, the share with the
 *     least debt goes first.
 *  3. An entry that took more than SHARE_LIGHT_WORK adds SHARE_PART times its work to the debt of
 *     its share, which time pays off. The first SHARE_BURST_MS are free, and at most
 *     SHARE_DEBT_MS are owed. A share in debt admits only light writes, one at a time.
 *  4. A step of more than SHARE_STALL_WORK cannot be sliced, and stalls all reads. Within
 *     SHARE_OTHERS_MS of a read or of another share's write, it counts SHARE_STALL_TIMES.
 *  5. Within the same time, an entry that took more than SHARE_WORK counts with all the time since
 *     its admission. On a slow or busy host, it would otherwise pay off its debt meanwhile.
 *
 * So a share's costly entries take one SHARE_PART of the time, and a write waits for one large
 * entry at most. None of this is replicated: a new leader begins without debts.
 */
#ifndef ROLLCALL_REPLICA_SHARES_H
#define ROLLCALL_REPLICA_SHARES_H

#include "raft/map/fsm.h"

#include <sys/queue.h>

#define SHARE_WORK        (16 * WORK_MS)
#define SHARE_LIGHT_WORK  (250 * WORK_US)
#define SHARE_PART        4u
#define SHARE_BURST_MS    2000u
#define SHARE_DEBT_MS     1500u
#define SHARE_STALL_WORK  WORK_MS
#define SHARE_STALL_TIMES 16u
#define SHARE_OTHERS_MS   1000u
/* A write that is not admitted in this time is refused, unless it is not large and waits for a
 * large entry. It is longer than any debt. */
#define SHARE_WAIT_MS 2000u

/* Subjects are counted by their hash. Two with one hash only make an estimate too high. */
#define SHARE_SUBJECTS 16384u

TAILQ_HEAD(share_charges, share_charge);

struct shares {
    struct map accounts;          /* from a share to its struct share_account */
    struct share_charges charges; /* of the admitted entries that are not applied, in order */
    uint64_t last_share, last_ms; /* of the entry that was applied last */
    uint64_t others_ms; /* the time of the last read, or of an entry of a share other than that */
    uint32_t large;     /* how many of the charges are large */
    uint32_t subjects[SHARE_SUBJECTS]; /* how many charges have a subject with this hash */
};

void shares_init(struct shares *shares);
void shares_done(struct shares *shares);

/* Returns the expected work of a write, given the entries that are admitted. */
uint64_t shares_expect(const struct shares *shares, const struct fsm_cost *cost);
bool shares_admit(const struct shares *shares, const struct fsm_cost *cost, uint64_t now_ms);
/* Returns a number that is lower for a share with less debt. */
uint64_t shares_debt(const struct shares *shares, uint64_t share);

/* Counts an admitted write as entry `index`. Returns false if there is no memory. */
NODISCARD bool shares_charge(struct shares *shares, const struct fsm_cost *cost, uint64_t index,
                             uint64_t now_ms);
/* Forgets the entries from `index` on, which did not go into the log, or may be replaced. */
void shares_cancel(struct shares *shares, uint64_t index);
/* What an entry took in all, and in its longest step. */
struct share_spent {
    uint64_t work, longest;
};
void shares_settle(struct shares *shares, uint64_t index, struct share_spent spent,
                   uint64_t now_ms);

#endif
