/* Counts a node's reads by account, and tells the other nodes at each tick. A read waits for
 * the log (admission.h, rule 4) and for a quorum, so costly work at any node can delay it. */
#ifndef ROLLCALL_REPLICA_READERS_H
#define ROLLCALL_REPLICA_READERS_H

#include "raft/replica/admission.h"
#include "raft/replica/driver.h"

/* Accounts counted by name in one tick. Any further ones share a count under the empty name. */
#define READERS_NAMED 16u

/* Initialize it with zeros. */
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
