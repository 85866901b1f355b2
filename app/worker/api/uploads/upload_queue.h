/*
 * The uploads that wait in this worker for a slot (upload_slots.h). Nightly jobs start at the same
 * second, and most need a slot only for milliseconds, so waiting is much faster than retrying.
 *
 * The oldest upload that can get a slot goes first. Small and large files wait in separate lines,
 * each with its own bounds, so that large files can neither delay small ones nor use up their room.
 */
#ifndef ROLLCALL_APP_UPLOAD_QUEUE_H
#define ROLLCALL_APP_UPLOAD_QUEUE_H

#include "app/worker/api/uploads/upload_slots.h"

#include <sys/queue.h>
#include <uv.h>

#define UPLOAD_QUEUE_WAIT_MS     30000u
#define UPLOAD_QUEUE_LARGE_BYTES 1000000u /* A file is large from this size on. */
/* The bounds of each line. */
#define UPLOAD_QUEUE_FILES_MAX 500u
#define UPLOAD_QUEUE_BYTES_MAX (32u << 20)

struct upload_waiter {
    struct upload_slot slot; /* a claim, to which the queue adds the slot; it stays the caller's */
    size_t bytes;
    uint64_t until_ms; /* a time of the loop */
    /* Is called once, after the waiter has left the queue. `error` is 0 if it has a slot, -EBUSY if
     * its time is over, and -ECANCELED if the worker is stopping. */
    void (*on_end)(struct upload_waiter *waiter, int error);
    void *context;

    TAILQ_ENTRY(upload_waiter) link;
};

bool upload_queue_has_room(size_t bytes);
/* There must be room. This may call `on_end` at once. */
void upload_queue_join(uv_loop_t *loop, struct upload_waiter *waiter);
/* Removes a waiter whose `on_end` has not been called. */
void upload_queue_leave(struct upload_waiter *waiter);

#endif
