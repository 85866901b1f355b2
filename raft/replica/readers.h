/*
 * Counts this node's reads for each account (base/fair.h), and sends the counts to the other nodes
 * at each tick. They need the counts to schedule fairly (admission.h, rule 4): a read waits for the
 * log and for a quorum, so costly work at any node can delay it.
 */
#ifndef ROLLCALL_REPLICA_READERS_H
#define ROLLCALL_REPLICA_READERS_H

#include "raft/replica/admission.h"
#include "raft/replica/driver.h"

/* Accounts counted by name in one tick. Any further ones share a count under the empty name. */
#define READERS_NAMED 16u

/* The number of reads for each account since the last tick. Initialize it with zeros. */
struct readers {
    struct {
        char account[FSM_ACCOUNT_BYTES_MAX + 1];
        uint16_t count;
    } at[READERS_NAMED + 1];
};

void readers_count(struct readers *readers, struct bytes account);
void readers_tick(struct readers *readers, const struct driver *driver, struct admission *admission,
                  uint64_t now_ms);
void readers_received(const struct driver *driver, struct admission *admission,
                      const struct peer_reads *reads);

#endif
