/*
 * Isolation and revocation, checked against the ledger (ledger.h):
 *
 *   writes   An entry changes only rows of the directory that its command names. A sweep only
 *            deletes rows, and only those of removed directories and groups, and expired parts.
 *   reads    A read shows exactly what its directory has in the version that it reads.
 *   access   A request is denied exactly if the ledger denies it at its place in the log.
 *
 * A request's place is not before any request that had ended when it began (clients.h). So none
 * succeeds, at any node, if it began after the revocation of its token or the removal of its
 * directory was acknowledged. A stale read is exempt: the version that it reads decides it.
 */
#ifndef ROLLCALL_TESTS_SIM_ISOLATION_H
#define ROLLCALL_TESTS_SIM_ISOLATION_H

#include "raft/directory/admin/query.h"

struct world;

/* Checks the rows that the last entry of `after` changed. Call it before ledger_record. */
void isolation_check_entry(struct world *world, const struct map *before,
                           const struct state_view *after, const struct users_command *command,
                           const struct users_answer *answer);
/* Carries out the read with this number at a node, as raft/node/calls/workers_open.c does. */
void isolation_check_read(struct world *world, uint32_t node, uint64_t request);
/* Answers the replica's hook `concerns` for that read, as the node does. */
bool isolation_concerns(struct world *world, uint32_t node, uint64_t request, struct bytes command);
/* Returns true if, by the ledger, nothing that the read may show changed in (`index`, `floor`]. */
bool isolation_is_unchanged(struct world *world, uint64_t request, uint64_t index, uint64_t floor);
/* Compares the newest state with the model. All removed directories must have been swept. */
void isolation_check_state(struct world *world, uint32_t node);

#endif
