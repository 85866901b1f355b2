/* Gives the node's code access to the replica's state machine as the directory's state. */
#ifndef ROLLCALL_NODE_REPLICA_USERS_H
#define ROLLCALL_NODE_REPLICA_USERS_H

#include "raft/directory/fsm.h"
#include "raft/replica/replica.h"

/* Returns the directory's current state. It is valid as long as the result of replica_fsm(). */
static inline const struct state_view *replica_view(struct replica *replica)
{
    return state_view(state_of(replica_fsm(replica)));
}

#endif
