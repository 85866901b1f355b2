/*
 * A cluster that begins with the backup of another one. The backup is written and read by the real
 * code, and each founder starts as raft/node/boot/boot_restore.c has it start. The model and what
 * clients were told move to the new world, so the rules hold across the restore.
 *
 * The old cluster serves its clients for a while after the backup. These entries are lost, but the
 * ids that they gave must never be given again (ledger.h).
 */
#ifndef ROLLCALL_TESTS_SIM_RESTORES_H
#define ROLLCALL_TESTS_SIM_RESTORES_H

struct world;
struct machine;

/* A running member that has applied all that was committed. nullptr if there is none or nothing
 * was committed, which is possible only after liveness was waived. */
struct machine *restores_source(struct world *world);
/*
 * No machine of `world` has started. `from` runs, and has applied all that was committed; its
 * world is only good for world_free afterwards.
 */
void restores_begin(struct world *world, struct machine *from);

#endif
