/*
 * Decides when a leader transfers leadership automatically and to which successor (the heir), and
 * records why the leader changed.
 *
 * A leader with a sick disk (fitness.h) hands over only if the healthy voters are a majority
 * without it. Otherwise the successor could not commit its first entry, and reads would fail too. A
 * sick node is never chosen, so leadership is not passed around endlessly when all disks are sick.
 */
#ifndef ROLLCALL_REPLICA_HANDOVER_H
#define ROLLCALL_REPLICA_HANDOVER_H

#include "raft/replica/driver.h"

/* What this node knows of recent leadership transfers. Initialize it with zeros. */
struct handover {
    uint64_t asked_ms;              /* when this node last began an automatic handover */
    struct peer_handover announced; /* the last handover that any leader announced */
    uint64_t announced_ms;          /* when this node learned of that handover */
};

/* Returns the healthy voting peer with the most entries, or 0 if no majority is healthy. */
raft_node_id handover_heir(const struct driver *driver);
/*
 * Returns true and a RAFT_TRANSFER_ASKED event if this leader should hand over now, because it is
 * stopping, is drained, or has a full or stalled disk.
 */
bool handover_next(struct handover *handover, const struct driver *driver, uint64_t now_ms,
                   struct raft_event *ret_event);
/* Tells the peers why this leader is about to hand over. */
void handover_announce(struct handover *handover, const struct driver *driver,
                       enum leader_change reason);
void handover_received(struct handover *handover, const struct driver *driver,
                       const struct peer_handover *announced);
/* Returns why the leader of term `before` was replaced. `before` is 0 if no leader was known. */
enum leader_change handover_reason(const struct handover *handover, const struct driver *driver,
                                   raft_term before);

#endif
