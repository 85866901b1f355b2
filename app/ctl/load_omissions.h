/*
 * Keeps `directory load` from bringing back what was revoked or erased after the backup.
 *
 * The audit log of the target cluster outlives a directory. Its later records `token.deleted` and
 * `user.erased` are repeated as commands on the backup's state, in memory. So an erased user leaves
 * its groups, and its name leaves other rows, exactly as in the cluster.
 */
#ifndef ROLLCALL_CTL_LOAD_OMISSIONS_H
#define ROLLCALL_CTL_LOAD_OMISSIONS_H

#include "raft/directory/state.h"

/*
 * Removes these tokens and users from `state`, and logs each. `saved` is a pin of the state from
 * before the call, to which `directory` belongs. `made_ms` is when the backup was made. Returns
 * nullptr, or the reason why the directory must not be loaded.
 */
const char *load_omissions_apply(struct state *state, const struct state_view *saved,
                                 const struct directory_row *directory, uint64_t made_ms,
                                 const char *socket);

#endif
