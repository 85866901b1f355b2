/*
 * The order of sequence numbers across restores, loads and clusters.
 *
 * A receiver ignores what is not above its directory's last number, and clusters do not know each
 * other. So from FORMAT_ORDER on, a restore, a load and a reclaim lift the numbers to 2^52 plus the
 * leader's clock in microseconds. A directory has fewer than a million events a second, so the
 * clock stays ahead of them. Earlier releases loaded nothing above 2^52, and a restore added about
 * 2^46 at most.
 */
#ifndef ROLLCALL_DIRECTORY_HISTORY_SEQUENCE_H
#define ROLLCALL_DIRECTORY_HISTORY_SEQUENCE_H

#include "raft/directory/store/view.h"

/* Loading a directory fails above this sequence number, because too few would remain below 2^53. */
#define SEQUENCE_LOADED_MAX ((UINT64_C(1) << 53) - (UINT64_C(1) << 46))

uint64_t sequence_of_clock(uint64_t clock_ms);
/* Returns the clock's sequence number if it exceeds `known`, or else `known` plus a fixed skip. */
uint64_t sequence_lift(uint64_t known, uint64_t clock_ms);
/* Returns the number that the next event follows. A restore may have put it above `last_event`. */
uint64_t sequence_reached(const struct state_view *view, uint64_t last_event);

#endif
