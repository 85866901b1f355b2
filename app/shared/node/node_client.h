/*
 * Calls to the local node: any number at once over one connection to its unix socket.
 *
 * A call is part of the caller's struct. It is open from node_client_ask until its last answer, or
 * until node_client_cancel. While it is open, it and the data that its slices point to must not
 * move.
 *
 *   ask ──▶ QUEUED ──▶ SENT ──▶ answer ──▶ closed
 *    │        ▲         │ └──▶ USERS, not the last ──▶ PAUSED ──▶ more ──▶ QUEUED …
 *    │ away   │ the next connection stands: again, under the same id
 *    └─────▶ HELD ◀─────┘ the connection broke, or the node said that it is stopping
 *
 * All calls of a turn of the loop are sent in one write at its end. Every call has the same
 * deadline, counted from node_client_ask, so the open calls form a queue and need only one timer.
 *
 * While the node is down or stopping, calls wait for its next start: a restart within the deadline
 * only takes time. (If nginx can ask another node, the call does not wait.) At most
 * NODE_WAITING_MAX calls wait. More are refused at once, and so are all calls if the node has been
 * down for longer than the deadline.
 *
 * While the node is up, node_limit.h says how many calls may wait. Calls that do not wait for the
 * node are not counted: lists whose reader is slow (PAUSED), FOLLOWs that wait for a change, and up
 * to NODE_AHEAD_MAX lists of an index that this node has not reached.
 *
 * Neither limit applies to a `patient` call, or to an AUTHORIZE, and these are not counted. The
 * node limits each directory and soon answers an invalid token, so a flood gets nobody else
 * refused. There are at most as many of them as FastCGI connections.
 *
 * A write is in doubt if its connection broke before the answer came: unless its result comes
 * later, it may have been executed.
 */
#ifndef ROLLCALL_APP_NODE_CLIENT_H
#define ROLLCALL_APP_NODE_CLIENT_H

#include "app/shared/node/node_limit.h"
#include "raft/wire/call.h"

#include <sys/queue.h>
#include <uv.h>

#define NODE_AHEAD_MAX 512u
/* Open calls, with one for each watcher; a call's slot is the low 16 bits of its number. */
#define NODE_CALLS_MAX 24576u

enum node_answer_kind {
    NODE_WRITTEN, /* durable and applied; with `more`, chunks follow, the first of them unasked */
    NODE_USERS,   /* a chunk; unless it is the last, ask for more or cancel */
    NODE_STATUS,
    NODE_METRICS,
    NODE_CHANGES, /* a page of the feed */
    NODE_GRANTED,
    NODE_DENIED,  /* answers any call with a scope, unless it has begun or is in doubt */
    NODE_REFUSED, /* certainly not executed */
    NODE_UNKNOWN, /* a write that may have been executed */
};

struct node_refusal {
    const char *why;
    uint8_t reason; /* an enum call_reason, or 0 if none fits */
};

/* Slices point into the client's buffers, valid during the call-back. */
struct node_answer {
    enum node_answer_kind kind;
    union {
        const struct call_written *written;
        const struct call_users *users;
        const struct call_status_response *status;
        const struct call_metrics_response *metrics;
        const struct call_changes *changes;
        const struct call_granted *granted;
        const struct call_denied *denied;
        struct node_refusal refused;
    };
};

enum node_call_state {
    NODE_CALL_CLOSED,
    NODE_CALL_HELD,   /* waits for the next connection */
    NODE_CALL_QUEUED, /* waits for the end of this turn, or until the socket takes more */
    NODE_CALL_SENT,
    NODE_CALL_PAUSED, /* the node waits for our MORE: no deadline runs */
};

struct node_call {
    /* The caller's. */
    struct call
        ask;        /* WRITE, LIST, FOLLOW, AUTHORIZE, STATUS or METRICS; its number is filled in */
    bool crowded;   /* nginx has too many requests under way: see node_limit.h */
    bool elsewhere; /* another node can be asked: do not hold it while this one is down */
    bool patient;   /* it waits, however many others do */
    /* Until this time of the loop, a write is sent again while the node applies a long entry. */
    uint64_t repeat_until_ms;
    void (*on_answer)(struct node_call *call, const struct node_answer *answer);
    /* Unless it is nullptr, this precedes on_answer once the node has granted or denied the call's
     * scope. The token has a name if it is valid or has expired, and an id if it was granted. */
    void (*on_checked)(struct node_call *call, const struct token_info *token);
    /* Unless it is nullptr, this takes NODE_USERS and NODE_CHANGES, and passes them to on_answer.
     */
    void (*on_items)(struct node_call *call, const struct node_answer *answer);

    /* The client's. */
    enum node_call_state state;
    bool in_doubt;  /* a write that may have been executed, unless its result comes */
    bool in_stream; /* a list whose first chunk has come, or a write whose chunks follow */
    bool ahead;     /* a list of an index that the node had not reached */
    bool counted;   /* it counts against the limit of calls that wait */
    uint64_t number;
    uint64_t deadline_ms;
    uint64_t session;              /* the connection on which it was sent last */
    TAILQ_ENTRY(node_call) due;    /* among the open ones, by deadline; not while PAUSED */
    TAILQ_ENTRY(node_call) queued; /* QUEUED: among those to be sent */
};

struct node_client;

/* Returns the refusal for an enum call_reason, which may have come from the node. */
struct node_refusal node_refusal_of(uint8_t reason);

/* Connects, and reconnects for ever. The client lives as long as the process, and so must `path`.
 * -ENOMEM. */
[[nodiscard]] int node_client_open(uv_loop_t *loop, const char *path, uint64_t deadline_ms,
                                   struct node_client **ret_client);

/*
 * Opens a call; on_answer comes later, never from within. On an error the call is not open.
 * -ENOTCONN: the node is down, and was for longer than the deadline, or `elsewhere` is set. -EBUSY:
 * too many calls wait. (Calls for status or metrics, or that wait for changes, may exceed that.)
 */
[[nodiscard]] int node_client_ask(struct node_client *client, struct node_call *call);

/* After a NODE_USERS that was not the last: the next chunk, with a new deadline. */
void node_client_more(struct node_client *client, struct node_call *call);

/* Cancels a call: no answer comes. Does nothing for a closed call. */
void node_client_cancel(struct node_client *client, struct node_call *call);

/* Returns the number of a new seat (CALL_FOLLOW_FIELDS), and gives a seat back; 0 is none. */
uint64_t node_client_seat(struct node_client *client);
void node_client_unseat(struct node_client *client, uint64_t seat);

/* Sends the heartbeat of the sender of webhooks: a DROP of call 0. */
void node_client_sender_lives(struct node_client *client);

/* The node is connected, has sent its greeting, and is not stopping. */
bool node_client_connected(const struct node_client *client);
/* The node's id, as it last said; 0 before it ever did. */
uint64_t node_client_node(const struct node_client *client);

/* The index of the newest state that the node has reported; 0 before the first. Later answers are
 * not older, except just after a restart of the node. */
uint64_t node_client_index(const struct node_client *client);

/* The node sent something invalid: closes the connection and reconnects. */
void node_client_distrust(struct node_client *client, const char *what);

#endif
