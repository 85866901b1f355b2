/*
 * A run with two histories (raft/core/raft.h, DIVERGED NODES). The seed chooses the roles, the
 * lengths of the logs and the faults.
 *
 *   1. The "stray" node leads a bare majority, and commits entries. Then it is cut off.
 *   2. Its voters return from older disks, and elect another leader in the same term.
 *   3. That leader finds the stray, and its log grows beyond the stray's. Meanwhile the stray may
 *      lose the leader's messages, or run a version that does not know them, and it may restart.
 *   4. If the stray has been told, nodes restart, elections are held and a majority is lost.
 *   5. The stray is emptied.
 *
 * Step 2 breaks what Raft assumes, so the rules of rules.h end there, and these hold instead:
 *   - From step 3 to step 5, no commit and no election rests on the stray. It serves no
 *     linearizable read, and once it has been told, it is not ready and serves no read at all.
 *   - No other node ever takes itself for diverged, and neither does the emptied one.
 *   - In the end all nodes have one state, and the emptied node counts.
 */
#ifndef ROLLCALL_TESTS_SIM_DIVERGED_H
#define ROLLCALL_TESTS_SIM_DIVERGED_H

/* One plain seed in so many has this run too. */
#define DIVERGED_EVERY 4u

struct world;

/* Runs a new world of three or five nodes. Returns true if no rule was broken. */
bool diverged_run(struct world *world);

#endif
