/*
 * The sender delivers webhooks while the node on its host is the leader.
 *
 * It polls the node's role at each tick. On the leader it lists the endpoints with their backlogs.
 * From the index of that list on, it follows the event heads (one event per log entry, without its
 * data) to learn which lanes (see schedule.h) have new events. When an endpoint has changed, the
 * node answers reads with CALL_FEED_OUTDATED. The sender then lists the endpoints again, with only
 * the affected lanes, and resumes following the heads where it had stopped.
 *
 * The sender saves its progress in the Raft log and stores nothing locally. After a crash or a
 * change of leader, the next sender delivers again what was delivered since the last save.
 *
 * The code is deterministic, and does I/O only through struct sender_host, node_client.h, post.h,
 * clock.h and log.h, so that the simulator can run it.
 */
#ifndef ROLLCALL_APP_SENDER_SENDER_H
#define ROLLCALL_APP_SENDER_SENDER_H

#include "app/shared/node/node_client.h"

#define SENDER_DEADLINE_MS 5000u /* the deadline of each call to the node */

struct sender_host {
    struct node_client *node;
    void *context;
    /* Schedules the next call of sender_run, replacing any earlier schedule. */
    void (*wake)(void *context, uint64_t in_ms);
    /* Returns a random number. It is used for request ids, so senders must not share a sequence. */
    uint64_t (*random)(void *context);
    uint32_t requests; /* the limit of concurrent requests per endpoint; at least 4 */
};

struct sender;

/* Creates a sender and sets its timer. The sender aborts the process if memory runs out. */
struct sender *sender_new(struct sender_host host);
/* Cancels all node calls and HTTP requests, and frees the sender. The caller stops the timer. */
void sender_free(struct sender *sender);

/* Runs the polls, saves and deliveries that are due, and sets the timer again. Returns false once
 * the shutdown that sender_stop began is complete. */
bool sender_run(struct sender *sender);
/* Starts a graceful shutdown: no new attempt begins, and the sender stops once its progress is
 * saved, or after two seconds. */
void sender_stop(struct sender *sender);

/* Asserts the invariants of the sender and its schedules. It is for tests. */
void sender_check(const struct sender *sender);

#endif
