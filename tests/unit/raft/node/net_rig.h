/*
 * Two nodes that talk over real sockets, and whoever calls the first by hand.
 */
#ifndef ROLLCALL_TESTS_NODE_NET_RIG_H
#define ROLLCALL_TESTS_NODE_NET_RIG_H

#include "raft/node/peers/peers.h"
#include "tests/port.h"
#include "raft/wire/peer.h"
#include "tests/patience.h"
#include "tests/unit/raft/directory/support.h"

#define FRAMES_MAX 4096u

#define FORMAT     .format_least = FORMAT_NEWEST, .format_most = FORMAT_NEWEST

/* One node: its peers, and what it heard. */
struct side {
    struct peers *peers;
    uint64_t node;
    char address[32];
    uint32_t up, lost;
    int unusable;
    uint32_t frames;
    uint64_t frame[FRAMES_MAX]; /* the terms of what came */
    uint32_t refuse;            /* so many times it has no room */
    bool nonsense;              /* it makes no sense of what comes */
    const struct members *members;
    uint64_t joins;                 /* it knows this new node */
    bool removed;                   /* it was told so */
    struct raft_cluster_id cluster; /* zeros: it does not know it yet */
    struct peers_security security; /* its keys are freed with the side */
};

struct net {
    uv_loop_t loop;
    uv_timer_t tick;
    uint32_t dead_ms; /* of the sides that are opened from now on; at first 1,000 */
    struct side side[2];
};

#define WAIT_FOR(net, condition)                          \
    do {                                                  \
        uint64_t from_ms = net_now_ms();                  \
        while (!(condition)) {                            \
            must(net_now_ms() - from_ms < patience_ms()); \
            net_turn(net);                                \
        }                                                 \
    } while (0)

extern const struct peers_hooks net_hooks; /* their context: a struct side */

uint64_t net_now_ms(void);
void net_open(struct net *net, uint32_t i, const char *cluster);
void net_close(struct net *net, uint32_t i);
struct net *net_new(void);
void net_free(struct net *net);
void net_turn(struct net *net);
void net_turns(struct net *net, uint64_t ms);
void net_say(struct net *net, uint32_t i, uint64_t term);
/* Somebody who calls node 1 by hand, and says this. */
int net_call(struct net *net, struct bytes bytes);
bool net_is_closed(int fd);
bool net_is_refused(struct net *net, struct bytes bytes);

#endif
