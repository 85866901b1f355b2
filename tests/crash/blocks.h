/*
 * A loss of power in Redis during a snapshot with blocks: after each command, and inside the
 * transaction in its append-only file. A start must find the old snapshot or the new one, whole,
 * and so must the starts after the next two saves.
 */
#ifndef ROLLCALL_TESTS_CRASH_BLOCKS_H
#define ROLLCALL_TESTS_CRASH_BLOCKS_H

#include <stdint.h>

/* Tries every `stride`th moment. Returns true if all of them recovered. */
bool crash_blocks(int stride, uint64_t *ret_states);

#endif
