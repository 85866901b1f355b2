/*
 * Renewal: after an erasure (`erased` in map/fsm.h), the files that hold older rows are replaced.
 * The log and the store (Redis) are renewed separately, so that one that is stuck does not hold up
 * the other.
 *
 *   (1) A renewal covers all erasures that are applied when it begins. It begins half a period
 *       (options.erase_ms) after the first of them, and at least three quarters of a period after
 *       the last renewal began. The rest of the period is left for the renewal itself.
 *   (2) Finished renewals are not recorded on disk. So after a restart a node renews as soon as it
 *       is ready, if its state has any erasure. It also renews a store that may have been replaced.
 *   (3) The log is renewed by ending its current segment, and by requesting snapshots until that
 *       segment can be deleted. Nothing is removed here: saves_spare alone decides which entries
 *       the log may drop.
 *   (4) The store rewrites its files only after a durable snapshot has the erasure.
 *   (5) If applied entries are damaged and cannot be repaired, the log is renewed as in (3), at
 *       once and whatever the period is. The store is not renewed, and no erasure is pending.
 */
#ifndef ROLLCALL_REPLICA_RENEWAL_H
#define ROLLCALL_REPLICA_RENEWAL_H

#include "raft/replica/snapshot/saves.h"

/*
 * A group of erasures. `index` is the log index of the last one, or 0 if the group is empty.
 * `since_ms` is when the first one was noticed.
 */
struct erasures {
    uint64_t index, since_ms;
};

struct renewal_schedule {
    uint64_t noticed; /* the index of the last erasure that was scheduled */
    struct erasures waiting, under_way;
    uint64_t due_ms; /* No renewal begins earlier. */
};

struct renewal {
    struct renewal_schedule log, store;
    bool was_ready;   /* The node was ready at the last tick. */
    uint64_t segment; /* the segment that was ended to renew the log, or 0 */
    raft_index last;  /* the log's last entry at that time */
    /* The segment that was ended because of damage, or 0, and the last entry at that time. */
    uint64_t damaged_segment;
    raft_index damaged_last;
};

/* Begins and continues renewals, and tells `saves` which snapshots they need. */
void renewal_tick(struct renewal *renewal, const struct driver *driver, struct saves *saves,
                  bool ready, bool damaged, uint64_t now_ms);

/* These implement replica_store_to_renew, replica_store_renewed and replica_store_lost. */
uint64_t renewal_store_wanted(const struct renewal *renewal, const struct saves *saves);
void renewal_store_done(struct renewal *renewal, const struct driver *driver,
                        const struct saves *saves);
void renewal_store_lost(struct renewal *renewal);

struct replica_erasure renewal_status(const struct renewal *renewal, const struct driver *driver);

#endif
