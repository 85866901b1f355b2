/*
 * The sender: it delivers webhooks while its node leads.
 *
 * It asks for the node's role at each tick. As the leader's sender it lists the endpoints with
 * their backlogs, and from that index on follows the heads of all events, which tell it the lanes
 * to wake. When an endpoint has changed, the node answers reads with CALL_FEED_OUTDATED, and the
 * sender lists them again, with only the lanes that the changes concern. It then follows the heads
 * from where it had stopped. It has no state that it could not lose: its successor repeats what was
 * delivered since the last save.
 *
 * It is deterministic, and reaches the world only through its host, node_client.h, post.h, clock.h
 * and log.h, so that the simulator can run it.
 */
#ifndef ROLLCALL_APP_SENDER_SENDER_H
#define ROLLCALL_APP_SENDER_SENDER_H

#include "app/shared/node/node_client.h"

#define SENDER_DEADLINE_MS 5000u /* of its calls */

struct sender_host {
    struct node_client *node;
    void *context;
    /* Sets the one timer that calls sender_run, in place of its earlier time. */
    void (*wake)(void *context, uint64_t in_ms);
    /* Request ids are made of these numbers, so no two senders may get the same ones. */
    uint64_t (*random)(void *context);
    uint32_t requests; /* the most that are under way to one endpoint; at least 4 */
};

struct sender;

/* Sets the timer. Here and later, the process ends if there is no memory. */
struct sender *sender_new(struct sender_host host);
/* Cancels all calls and posts. The host stops the timer. */
void sender_free(struct sender *sender);

/* Does what is due, and sets the timer again. Returns false instead once the sender has stopped. */
bool sender_run(struct sender *sender);
/* Begins no more attempts. The sender stops when it has saved, and within two seconds. */
void sender_stop(struct sender *sender);

/* Asserts the invariants of the sender and its schedules. It is for tests. */
void sender_check(const struct sender *sender);

#endif
