/*
 * One delivery attempt for a lane, which is the queue of one directory's events for one endpoint.
 *
 * An attempt reads a lane's next events from the node, signs them, and posts them. No event is
 * cached between attempts, so the sender's memory does not grow with the backlog, and a retry never
 * sends the data of a user who has since been erased.
 *
 * During a sync, the node returns the next sync message together with the lane's last event. The
 * message is posted after the events, in a separate request. If the schedule has given the sync no
 * slot, the message is dropped and read again later, because a receiver ignores a page that is
 * older than an event which it has received.
 */
#ifndef ROLLCALL_APP_SENDER_ATTEMPT_H
#define ROLLCALL_APP_SENDER_ATTEMPT_H

#include "app/sender/sender.h"
#include "app/sender/post.h"
#include "app/sender/schedule.h"

#define ATTEMPT_BODY_BYTES_MAX (1u << 20)
/* To bound memory, a batch is sent after a single read from the node while the bodies of all
 * running requests together exceed this size. */
#define ATTEMPTS_BYTES_MAX (64u << 20)
/* After a batch that was not full, a lane waits for more events to accumulate. It waits one step
 * for each event of that batch but the first. So a single event does not delay the next, while a
 * burst of more than one event per step soon reaches the longest wait. */
#define ATTEMPT_LINGER_STEP_MS 2u
#define ATTEMPT_LINGER_MAX_MS  20u

struct attempt;

/* The state that all delivery attempts of a sender share. */
struct attempts {
    const struct sender_host *host;
    /* Called when an attempt has ended. If `is_outdated` is true, the sender must read the list of
     * endpoints from the node again. */
    void (*on_done)(struct attempts *all, bool is_outdated);
    size_t bytes; /* the total size of their request bodies */
};

/* The sender's state for one webhook endpoint. */
struct receiver {
    LIST_ENTRY(receiver) link;
    LIST_HEAD(, attempt) attempts;
    struct webhook_endpoint settings; /* Its strings point into `packed`. */
    uint8_t packed[WEBHOOK_ITEM_BYTES_MAX];
    uint64_t revision; /* the log index at which the node last listed this endpoint */
    /* True if the settings have changed. on_list updates the schedule after the list's last
     * chunk. */
    bool is_changed;
    struct schedule schedule;
};

/* Starts an attempt, and never calls `on_done` before returning. If the attempt cannot start, this
 * calls schedule_finish and returns false. */
NODISCARD bool attempt_begin(struct attempts *all, struct receiver *receiver, struct lane *lane);
/* Cancels a receiver's attempts without updating its schedule, which the caller must then free. */
void attempt_cancel_all(struct receiver *receiver);

#endif
