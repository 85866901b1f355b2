/*
 * Limits the uploads that the workers of one supervisor read at a time. There is a fixed number of
 * slots for files of any size. A large file may keep its slot for an hour, so one more slot is only
 * for small files. A directory has at most one upload, which either waits for a slot or has one.
 *
 * These are POSIX record locks on a file that all workers inherit. One byte stands for the
 * directory, and another for the slot. The kernel releases the locks of a worker that is killed,
 * and that worker's children die with it.
 */
#ifndef ROLLCALL_APP_UPLOAD_SLOTS_H
#define ROLLCALL_APP_UPLOAD_SLOTS_H

#include "raft/base/bytes.h"

#include <sys/types.h>

struct upload_slot {
    off_t directory; /* the directory's byte */
    bool is_taken;   /* Without it, only the directory is claimed. */
    uint32_t number;
};

/* Call this once, before the workers are forked. `count` is at most OPTIONS_FILE_READERS_MAX. */
[[nodiscard]] int upload_slots_open(uint32_t count);

/* An empty name means the directory `default`. Returns -EEXIST if the directory has an upload
 * already, and -EBUSY if this worker has too many. */
[[nodiscard]] int upload_slots_claim(struct bytes directory, struct upload_slot *ret_slot);
/* Adds a slot to the claim. Returns false if none is free. */
[[nodiscard]] bool upload_slots_take(struct upload_slot *slot, bool is_small);
/* Ends the claim, with its slot if it has one. */
void upload_slots_give_back(struct upload_slot slot);

#endif
