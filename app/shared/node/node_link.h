/*
 * The connection to the local node's unix socket. If it is lost, it is made again, with a pause
 * that grows from 10 to 250 ms. It carries frames; node_client knows the calls in them.
 *
 *     DOWN ──connect──▶ GREETED (HELLO sent) ──WELCOME──▶ UP ──▶ on_up
 *      ▲                   │                               │
 *      └───────────────────┴── closed, silent, nonsense ◀──┘ ──▶ on_down
 *
 * node_link_flush sends what was put; if the socket is full, the rest is sent later.
 */
#ifndef ROLLCALL_APP_NODE_LINK_H
#define ROLLCALL_APP_NODE_LINK_H

#include "raft/wire/call.h"

#include <uv.h>

struct node_link;
struct node_client;

struct node_link_events {
    struct node_client *client;
    void (*on_up)(struct node_client *client, const struct call_welcome *welcome);
    /* The connection that on_up spoke of is lost. */
    void (*on_down)(struct node_client *client);
    /* Any call but WELCOME; its slices are valid during the call-back. */
    void (*on_call)(struct node_client *client, const struct call *call);
};

/* Tries to connect from now on. `path` is borrowed for good. -ENOMEM. */
[[nodiscard]] int node_link_open(uv_loop_t *loop, const char *path,
                                 const struct node_link_events *events,
                                 struct node_link **ret_link);

bool node_link_is_up(const struct node_link *link);

/* Could something be sent right now? Not while the socket is full. */
bool node_link_takes(const struct node_link *link);
/*
 * Appends a frame to the output. False if it does not fit. Ordinary frames leave room for urgent
 * ones, which are short and must not wait.
 */
[[nodiscard]] bool node_link_put(struct node_link *link, const struct call *call, bool urgent);
void node_link_flush(struct node_link *link);

/* The node sent something invalid, or a frame for it did not fit: closes and reconnects. */
void node_link_drop(struct node_link *link, const char *why);

#endif
