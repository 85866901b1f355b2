/* The state machine that a node replicates is the directory. */
#ifndef ROLLCALL_NODE_REPLICA_USERS_H
#define ROLLCALL_NODE_REPLICA_USERS_H

#include "raft/directory/fsm.h"
#include "raft/replica/replica.h"

/* Returns the directory's current state. The rules of replica_fsm() apply. */
static inline const struct state_view *replica_view(struct replica *replica)
{
    return state_view(state_of(replica_fsm(replica)));
}

#endif
