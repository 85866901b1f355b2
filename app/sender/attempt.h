/*
 * An attempt: it reads a lane's next events from the node, signs them, and posts them. Nothing is
 * kept between attempts, so the sender's memory does not depend on the backlog, and a repeat shows
 * an erased user as erased.
 */
#ifndef ROLLCALL_APP_SENDER_ATTEMPT_H
#define ROLLCALL_APP_SENDER_ATTEMPT_H

#include "app/node/node_client.h"
#include "app/sender/post.h"
#include "app/sender/schedule.h"

#define ATTEMPT_BODY_BYTES_MAX (1u << 20)
/* While the bodies of all attempts take more, a batch ends with the node's first chunk. */
#define ATTEMPTS_BYTES_MAX (64u << 20)
/* After a batch that was not full, a lane waits so long, so that the next is larger. */
#define ATTEMPT_LINGER_MS 20u

struct attempt;

/* An endpoint as the sender has it. */
struct receiver {
    LIST_ENTRY(receiver) link;
    LIST_HEAD(, attempt) attempts;
    struct webhook_endpoint settings; /* It borrows from `packed`. */
    uint8_t packed[WEBHOOK_ITEM_BYTES_MAX];
    uint64_t revision; /* the index of the last list that had it */
    struct schedule schedule;
};

/* `on_done` is called after schedule_finish, and never from within. `is_outdated` says that the
 * endpoints must be listed again. Returns false, after schedule_finish, if it could not begin. */
NODISCARD bool attempt_begin(struct node_client *node, struct receiver *receiver, struct lane *lane,
                             void (*on_done)(bool is_outdated));
/* Ends all attempts of a receiver whose schedule is about to end. */
void attempt_cancel_all(struct receiver *receiver);

#endif
