/*
 * A rolling upgrade. In some runs all nodes at first greet as an earlier release,
 * so that their cluster is founded at its format. Each is upgraded at a time of its own, and the
 * leader then raises the format. The nodes run today's code all along; tests/upgrade runs the
 * released programs. These rules hold:
 *
 *   - Until the rise is in a node's log, it sends no message that the receiver's version lacks.
 *   - No command is applied before the format that it needs.
 *   - Before FORMAT_ROWS, a node saves its own state only if it was asked to, its store lost
 *     the snapshot, or its log is nearly full.
 */
#ifndef ROLLCALL_TESTS_SIM_UPGRADES_H
#define ROLLCALL_TESTS_SIM_UPGRADES_H

#include "tests/sim/net.h"

#include "raft/directory/protocol/command.h"

/* One seed in so many begins at an earlier format. */
#define UPGRADES_EVERY 5u

struct upgrades {
    uint64_t at_us[SIM_NODES + 1]; /* when each node is due; 0: it runs the new version */
    uint32_t from;   /* the format of the old version; 0: the one before FORMAT_ROWS */
    uint32_t format; /* the highest that an applied entry has set */
    uint64_t rise;   /* the first entry with FORMAT_NEWEST; 0: none so far */
};

struct world;
struct machine;

void upgrades_draw(struct world *world);
/* Upgrades the nodes that are due; all of them if the faults are over or the format has risen. */
void upgrades_step(struct world *world);
/* The node's connections end, so that it greets again. */
void upgrades_finish(struct world *world, uint32_t node);
/* Returns the format with which a node greets. */
uint32_t upgrades_format(const struct world *world, uint32_t node);

void upgrades_check_frame(struct machine *from, uint32_t to, uint16_t kind);
/* For an entry that is applied for the first time. `command` is NULL if it has none. */
void upgrades_check_entry(struct world *world, uint64_t index, uint32_t format,
                          const struct users_command *command);
/* For a node that saves its own state. */
void upgrades_check_save(struct machine *machine, uint64_t index, uint32_t format);

#endif
