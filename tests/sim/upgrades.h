/*
 * A rolling upgrade. In some runs all nodes at first greet as the last release, so that their
 * cluster is founded in FORMAT_LIVE. Each is upgraded at a time of its own, and the leader then
 * raises the format. The nodes run today's code all along; tests/e2e runs the released programs.
 * These rules hold:
 *
 *   - No entry sets a format below FORMAT_LIVE.
 *   - No command is applied before the format that it needs.
 */
#ifndef ROLLCALL_TESTS_SIM_UPGRADES_H
#define ROLLCALL_TESTS_SIM_UPGRADES_H

#include "tests/sim/net.h"

#include "raft/directory/protocol/command.h"

/* One seed in so many begins in FORMAT_LIVE. */
#define UPGRADES_EVERY 5u

struct upgrades {
    uint64_t at_us[SIM_NODES + 1]; /* when each node is due; 0: it runs the new version */
    uint32_t format;               /* the highest that an applied entry has set */
    uint64_t rise;                 /* the first entry with FORMAT_NEWEST; 0: none so far */
};

struct world;

void upgrades_draw(struct world *world);
/* Upgrades the nodes that are due; all of them if the faults are over or the format has risen. */
void upgrades_step(struct world *world);
/* The node's connections end, so that it greets again. */
void upgrades_finish(struct world *world, uint32_t node);
/* Returns the format with which a node greets. */
uint32_t upgrades_format(const struct world *world, uint32_t node);

/* For an entry that is applied for the first time. `command` is nullptr if it has none. */
void upgrades_check_entry(struct world *world, uint64_t index, uint32_t format,
                          const struct users_command *command);

#endif
