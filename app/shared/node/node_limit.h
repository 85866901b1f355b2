/*
 * How many calls of a worker may wait for its node. Further calls are refused at once (503), so
 * that the accepted ones do not wait longer. No I/O; times are milliseconds of a monotonic clock.
 *
 *   the node is silent, as in an election     NODE_WAITING_MAX    a queue is no sign of overload
 *   it answers, and this call is crowded      NODE_BUSY_CROWDED
 *   it answers, and a recent call was         NODE_BUSY_DRAINING
 *   it answers                                NODE_BUSY
 *
 * A call is crowded if nginx had no place for its request (`max_conns` in
 * deploy/nginx/workers.conf). By then about as many requests again wait unread in nginx' sockets,
 * where nobody can count them. To refuse only the crowded calls would leave that queue standing, so
 * the limit stays low for a while. `tests/bench/run overload` shows the effect of these numbers.
 */
#ifndef ROLLCALL_APP_NODE_LIMIT_H
#define ROLLCALL_APP_NODE_LIMIT_H

#include "raft/base/attr.h"

#define NODE_WAITING_MAX   1024u
#define NODE_BUSY          256u
#define NODE_BUSY_DRAINING 32u
#define NODE_BUSY_CROWDED  8u /* not 0, so that a wrong count of nginx stops no service */

#define NODE_ANSWERS_MS    50u /* the node is silent once its last answer is so old */
#define NODE_DRAINING_MS   20u /* a crowded call is recent for so long */

/* Starts as zeros. */
struct node_limit {
    uint64_t answers_until_ms;
    uint64_t drains_until_ms;
};

/* Notes that an answer of the node has arrived. */
void node_limit_answered(struct node_limit *limit, uint64_t now_ms);
/* Notes that a call has arrived, and returns the limit that applies to it. */
unsigned node_limit_asked(struct node_limit *limit, bool crowded, uint64_t now_ms);

#endif
