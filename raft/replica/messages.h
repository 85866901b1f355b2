/* Messages of the core, to other nodes and from them, with the payloads that it never sees. */
#ifndef ROLLCALL_REPLICA_MESSAGES_H
#define ROLLCALL_REPLICA_MESSAGES_H

#include "raft/replica/driver.h"

struct messages {
    struct peer_message inbound; /* the one received last; its payloads are the frame's */
    uint32_t sizes[RAFT_APPEND_ENTRIES_MAX];
    struct members members; /* of its entry, when that is a configuration */
    struct raft_configuration configuration;
    struct peer_entry outbound[RAFT_APPEND_ENTRIES_MAX];
};

/* An append may become shorter. Else than 0: its entries cannot be read back, and nothing was sent.
 */
[[nodiscard]] int messages_send(struct messages *messages, const struct driver *driver,
                                struct raft_message *message);

/*
 * What a frame from another node says, for the core: good until the next one is received.
 * `ret_received` has no message when there is no room for it, as if it had been lost. -EBADMSG,
 * -EAGAIN: see replica_receive.
 */
[[nodiscard]] int messages_receive(struct messages *messages, const struct driver *driver,
                                   raft_node_id from, struct frame frame,
                                   struct raft_received *ret_received);

#endif
