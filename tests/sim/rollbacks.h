/*
 * Disks that are put back to an earlier copy, with their stores: of one node at a time, which is
 * killed for it. Copies are made of nodes that run, and of nodes that are down.
 *
 * A rollback that nobody remembers cannot be detected (core/raft.h, ROLLED BACK NODES), so each one
 * needs a witness: a member that runs, can reach the node, and has received a frame that shows a
 * state after the copy. The simulator knows that from the frames that it delivered. Other nodes may
 * be down, damaged or cut off. No further fault is injected until the node has reported the
 * rollback, and the run fails if it does not. A node that has caught up before it hears its
 * witness has nothing to report.
 *
 * Seeds with a reliable network have them; nothing is drawn, so that a seed stays what it is
 * without them.
 */
#ifndef ROLLCALL_TESTS_SIM_ROLLBACKS_H
#define ROLLCALL_TESTS_SIM_ROLLBACKS_H

#include "raft/base/frame.h"

struct world;

struct rollbacks {
    bool wanted;       /* in this world */
    uint32_t node;     /* was put back, and is not known to be told; 0: none */
    uint64_t since_us; /* then */
    uint32_t witness;
    uint64_t term;        /* the node's term before it was put back */
    bool has_lost_start;  /* The copy is from an earlier process. */
    bool has_met_witness; /* The witness has since said what it has seen of the node. */
    bool told;
};

/* It has just died. */
void rollbacks_down(struct world *world, uint32_t node);
/* Notes whether this frame makes its receiver a witness. */
void rollbacks_delivered(struct world *world, uint32_t from, uint32_t to, struct frame frame);
/* It says that it was put back. */
void rollbacks_told(struct world *world, uint32_t node, const char *text);
/* Puts one back, perhaps. True while nothing else may go wrong. */
bool rollbacks_hold(struct world *world);
/* Runs the world until the last rollback is reported. */
void rollbacks_await_report(struct world *world);

#endif
