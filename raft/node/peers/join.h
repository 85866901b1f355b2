/*
 * A node that starts for the first time, and is to join a cluster: it asks the addresses of --join
 * in turn for the members, again and again, until it is one of them (`rollcallctl member add`).
 */
#ifndef ROLLCALL_NODE_JOIN_H
#define ROLLCALL_NODE_JOIN_H

#include "raft/node/config.h"
#include "raft/wire/members.h"

#include <uv.h>

struct join;

struct join_options {
    uv_loop_t *loop;
    const struct config *config;
    const struct peers_security *security;
    uint64_t disk;
    /* Once; the join has ended then. */
    void (*joined)(void *context, const struct members *members, raft_index index);
    /* It was a member, and is none any more. */
    void (*removed)(void *context);
    void *context;
};

/* Borrows the configuration. nullptr: no memory. */
struct join *join_start(const struct join_options *options);
/* Closes what is open; free() the join after the loop has ended. nullptr is fine. */
void join_stop(struct join *join);

#endif
