/*
 * Verifies claimed domains while the local node is the leader. It lists the claims, looks up those
 * that are due (lookups.h, txt.h), and writes the outcomes. The node decides what an outcome means.
 *
 * It stores nothing. A request stays in the replicated state until an outcome is written, so the
 * next leader's sender answers what this one has left.
 */
#ifndef ROLLCALL_APP_SENDER_DNS_CHECKER_H
#define ROLLCALL_APP_SENDER_DNS_CHECKER_H

#include "app/shared/node/node_client.h"
#include "app/shared/resolvers.h"

/* Call it once, with arguments that last as long as the process. */
[[nodiscard]] bool checker_open(uv_loop_t *loop, struct node_client *node,
                                const struct resolvers *resolvers);

#endif
