/*
 * Sends a command that is too large for one log entry. It is kept on the heap, and sent in parts,
 * one after the other (raft/directory/protocol/cut.h).
 *
 * Until the last entry is sent nothing is executed, so any failure before it is a refusal. An entry
 * whose outcome is unknown is sent again until the deadline, unless nginx can ask another node.
 */
#ifndef ROLLCALL_APP_STAGED_H
#define ROLLCALL_APP_STAGED_H

#include "app/shared/node/node_client.h"

/* The most memory that a worker uses for all such commands together. If the node has not yet
 * accepted a request's token, the limit is half of this, which leaves room for authenticated
 * clients. */
#define STAGED_BYTES_MAX (32u << 20)

struct exchange;

/* Copies the command and sends it in parts. `last` has the request id and options for the final log
 * entry; its `command` is ignored. `on_answer` gets the node's answer to that entry, or any earlier
 * failure. */
void staged_submit(struct exchange *x, const struct users_command *command, struct call_write last,
                   void (*on_answer)(struct node_call *, const struct node_answer *));

#endif
