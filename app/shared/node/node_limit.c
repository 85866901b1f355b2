/* The limit of calls that wait for the node; node_limit.h has the rule. */
#include "app/shared/node/node_limit.h"

void node_limit_answered(struct node_limit *limit, uint64_t now_ms)
{
    limit->answers_until_ms = now_ms + NODE_ANSWERS_MS;
}

unsigned node_limit_asked(struct node_limit *limit, bool crowded, uint64_t now_ms)
{
    if (now_ms >= limit->answers_until_ms)
        return NODE_WAITING_MAX;
    if (crowded) {
        limit->drains_until_ms = now_ms + NODE_DRAINING_MS;
        return NODE_BUSY_CROWDED;
    }
    return now_ms < limit->drains_until_ms ? NODE_BUSY_DRAINING : NODE_BUSY;
}
