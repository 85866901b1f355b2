/*
 * Keeps the sequence numbers of events increasing when a directory is restored or moves to another
 * cluster.
 *
 * A receiver ignores an event unless its number exceeds the last one that it got for the directory,
 * and a cluster does not know which numbers other clusters have used. So from FORMAT_ORDER on, a
 * restore, a load and a reclaim raise ("lift") the numbers to 2^52 plus the leader's clock in
 * microseconds. A directory has fewer than a million events a second, so the clock stays ahead of
 * its numbers. Earlier releases loaded no number above 2^52, and their restores added about 2^46 at
 * most.
 */
#ifndef ROLLCALL_DIRECTORY_HISTORY_SEQUENCE_H
#define ROLLCALL_DIRECTORY_HISTORY_SEQUENCE_H

#include "raft/directory/store/view.h"

/* Loading a directory fails above this sequence number, because too few would remain below 2^53. */
#define SEQUENCE_LOADED_MAX ((UINT64_C(1) << 53) - (UINT64_C(1) << 46))

uint64_t sequence_of_clock(uint64_t clock_ms);
/* Returns the clock's sequence number if it exceeds `known`, or else `known` plus a fixed skip. */
uint64_t sequence_lift(uint64_t known, uint64_t clock_ms);
/* Returns the sequence number of the directory's next event, minus 1. That is `last_event`, unless
 * a restore has raised the numbers since. */
uint64_t sequence_reached(const struct state_view *view, uint64_t last_event);

#endif
