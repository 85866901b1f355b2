/*
 * Shares a worker fairly between directories. Each has an account (raft/base/fair.h), which is held
 * (delayed) after costly work. A step parses a request or renders an answer. Steps take time that
 * the node does not see, so the worker measures them in processor time.
 *
 *  1. A step is long if its input exceeds PACING_LONG_BYTES. Only long steps are measured or wait.
 *  2. A long step waits while its account is held. After a step of over FAIR_TURN_WORK, all long
 *     steps wait for the next turn of the loop.
 *  3. Large bodies are compiled on a thread, so they have a queue of their own. Each account
 *     handles one request with a large body at a time. Its other large bodies wait unread in
 *     their sockets.
 */
#ifndef ROLLCALL_APP_PACING_H
#define ROLLCALL_APP_PACING_H

#include "app/shared/node/node_client.h"
#include "raft/base/fair.h"

#define PACING_LONG_BYTES    2048u
#define PACING_LARGE_WAIT_MS 16000u
#define PACING_WAITING_MAX   256u /* the most requests that may wait in one account */
/* If a read has nothing to send after this time, it gets 429, before nginx would answer 504. */
#define REPLY_HEAD_MS 5500u

struct pacing {
    struct fair steps, bodies;
    bool yields;    /* Long steps wait for the next turn of the loop (rule 2). */
    uv_idle_t idle; /* This handle is active while a queued step is ready to run. */
    uv_timer_t timer;
};

/* A request's place in the queue. It must be zeroed before its first use. */
struct paced {
    struct fair_item item;
    /* Runs the step, and may end the request. `is_late` means that the request cannot wait any
     * longer: the step then refuses it, if it still can. */
    void (*step)(struct paced *paced, bool is_late);
    bool is_large;
    struct fair_account *blocked; /* the account that this large body blocks (rule 3), or nullptr */
    uint8_t *input;               /* owned: a copy of the next step's input, or nullptr */

    /* An answer of the node that is to be rendered. */
    struct node_call *call;
    /* If the answer misses its deadline, the call is cancelled through this client, and the request
     * is refused. If this is nullptr, a late answer is still rendered. */
    struct node_client *refuser;
    struct node_answer answer;
    union {
        struct call_users users;
        struct call_changes changes;
    };
};

[[nodiscard]] int pacing_init(struct pacing *pacing, uv_loop_t *loop);

/* Counts a served request towards the request rate of the account `name`. */
void pacing_ask(struct pacing *pacing, struct bytes name);
/* Returns true if the account `name` would now have to wait before it parses or renders an input of
 * more than PACING_LONG_BYTES. */
bool pacing_would_wait(const struct pacing *pacing, struct bytes name);
/* Copies `input`, to keep it until the next step has run. Returns false if there is no memory. */
[[nodiscard]] bool pacing_keep(struct paced *paced, struct bytes *input);
/* Calls paced->step, either at once or later, when the account `name` has its turn. The step's
 * argument `is_late` is true if `until_ms` has passed by then, or if the request could not be
 * queued. */
void pacing_run(struct pacing *pacing, struct bytes name, struct paced *paced, struct bytes *input,
                uint64_t until_ms);
/*
 * Like pacing_run, but the step passes the node's answer to the on_answer of paced->call. `answer`
 * is NODE_USERS or NODE_CHANGES.
 */
void pacing_render(struct pacing *pacing, struct bytes name, struct paced *paced,
                   const struct node_answer *answer, uint64_t until_ms);
/* Charges the account for compiling a large body. The request may have ended by then. */
void pacing_charge_body(struct pacing *pacing, struct bytes name, uint64_t spent_ns);
/* Removes a request that has ended from its queue, and frees what it holds. */
void pacing_leave(struct pacing *pacing, struct paced *paced);

#endif
