/*
 * Limits the uploads that the workers of one supervisor read at a time: there is a fixed number of
 * slots, and a directory gets at most one of them.
 *
 * A slot is a pair of POSIX record locks on a file that all workers inherit. One byte stands for
 * the slot, and another for the directory. The kernel releases the locks of a worker that is
 * killed, and that worker's children die with it.
 */
#ifndef ROLLCALL_APP_UPLOAD_SLOTS_H
#define ROLLCALL_APP_UPLOAD_SLOTS_H

#include "raft/base/bytes.h"

struct upload_slot {
    uint32_t number;
};

/* Call this once, before the workers are forked. `count` is at most OPTIONS_FILE_READERS_MAX. */
NODISCARD int upload_slots_open(uint32_t count);

/* An empty name means the directory `default`. Returns -EEXIST if the directory has a slot already,
 * and -EBUSY if no slot is free. */
NODISCARD int upload_slots_take(struct bytes directory, struct upload_slot *ret_slot);
void upload_slots_give_back(struct upload_slot slot);

#endif
