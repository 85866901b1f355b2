/*
 * One delivery attempt for a lane, which is the queue of one directory's events for one endpoint.
 *
 * An attempt reads a lane's next events from the node, signs them, and posts them. No event is
 * cached between attempts, so the sender's memory does not grow with the backlog, and a retry never
 * sends the data of a user who has since been erased.
 *
 * A sync sends the directory's current state in pages. While it runs, the node returns the next
 * sync message together with the lane's last event. The message is posted after the events, in a
 * separate request. If the schedule does not allow that request now, the message is dropped and
 * read again later. Keeping it would not work: newer events could be delivered first, and the
 * receiver would then ignore the message as outdated.
 */
#ifndef ROLLCALL_APP_SENDER_ATTEMPT_H
#define ROLLCALL_APP_SENDER_ATTEMPT_H

#include "app/sender/sender.h"
#include "app/sender/post.h"
#include "app/sender/schedule.h"

#define ATTEMPT_BODY_BYTES_MAX (1u << 20)
/* A batch is normally filled by several reads from the node. While the bodies of all running
 * attempts together exceed this size, a batch is sent without further reads, to bound memory. */
#define ATTEMPTS_BYTES_MAX (64u << 20)
/* After a batch that was not full, a lane waits for more events to accumulate. If the batch had N
 * events, it waits (N - 1) * ATTEMPT_LINGER_STEP_MS, but at most ATTEMPT_LINGER_MAX_MS. So a single
 * event does not delay the next, while in a burst the waits and the batches grow. */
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
    /* True if the settings have changed, but the schedule has not been told yet. on_list() in
     * sender.c tells it once the node's whole list of endpoints has arrived. */
    bool is_changed;
    struct schedule schedule;
};

/* Starts an attempt, and never calls `on_done` before returning. If the attempt cannot start, this
 * calls schedule_finish and returns false. */
[[nodiscard]] bool attempt_begin(struct attempts *all, struct receiver *receiver,
                                 struct lane *lane);
/* Cancels a receiver's attempts without updating its schedule, which the caller must then free. */
void attempt_cancel_all(struct receiver *receiver);

#endif
