/* struct peers, for peers*.c only. */
#ifndef ROLLCALL_NODE_PEERS_STATE_H
#define ROLLCALL_NODE_PEERS_STATE_H

#include "raft/node/peers/address.h"
#include "raft/node/peers/channel.h"
#include "raft/node/peers/peers.h"
#include "raft/wire/peer.h"

#include <sys/socket.h>

/* SECURING: connected, and the TLS handshake goes on. GREETING: the other side has not said whether
 * it accepts. RENEWING: RENEW was sent, and the other side has not read up to it and closed. */
enum peer_link_state {
    LINK_DOWN,
    LINK_RESOLVING,
    LINK_CONNECTING,
    LINK_SECURING,
    LINK_GREETING,
    LINK_UP,
    LINK_RENEWING,
    LINK_CLOSING
};

/* What the callee says on a connection: WELCOME, REFUSED, PROBE. One may be longer than all of this
 * version's, of a later one. */
#define PEERS_ANSWER_BYTES 256u

/* Where a member is called. */
struct link_address {
    char host[ADDRESS_HOST_BYTES];
    uint16_t port;
};

/* To another node: what is said goes here. */
struct link {
    struct peers *peers;
    raft_node_id id; /* 0: it is free, or will be when it is DOWN */
    enum peer_link_state state;
    struct link_address target; /* its address; while there is another one, both in turn */
    /* Its former address, until it answers at the new one. The port is 0 if there is none. */
    struct link_address other;
    bool at_former; /* the two are swapped */
    bool moved;     /* `target` is another one than this connection was made to */
    struct channel channel;
    uv_getaddrinfo_t resolve;
    uv_timer_t timer; /* the next try, or the end of this one; open as `tick` is */
    uint64_t pause_ms;
    uint64_t up_ms; /* since when it is up */
    bool was_up;
    bool told_down;   /* its absence was said */
    bool refused;     /* at the last try, in so many words */
    bool not_welcome; /* nor any other who is there but ends the connection before WELCOME */
    bool plain;       /* TLS was tried, and is not spoken there */
    uint32_t keys;    /* of which generation */
    char told_refused[TLS_TEXT_BYTES];
    uint64_t told_refused_ms;   /* 0: it was not said, or it was accepted since */
    uint64_t told_duplicate_ms; /* that another process has this node's id; 0: never */
    /* What the name stood for when it was last resolved, and the one to be tried next. */
    uint32_t addresses, address_at;
    struct sockaddr_storage address[PEERS_ADDRESSES_MAX];
    uint8_t answer[PEERS_ANSWER_BYTES];
};

#define PEERS_IN_BYTES ((size_t)FRAME_HEADER_BYTES + FRAME_PAYLOAD_BYTES_MAX)
/* A greeting fits, of a later version too. */
#define PEERS_GREETING_BYTES 2048u

/*
 * From another node: what it says comes here.
 *
 *   SILENT ──HELLO──▶ PRESENT                         nobody else is connected in its name
 *      └────HELLO──▶ WAITING ──▶ PRESENT              the older connection did not answer the probe
 *                       └──▶ refused, DUPLICATE_ID    it did
 */
enum inlet_state { INLET_FREE, INLET_SILENT, INLET_WAITING, INLET_PRESENT, INLET_CLOSING };

struct inlet {
    struct peers *peers;
    enum inlet_state state;
    bool begun;                       /* it is known whether the caller speaks TLS */
    bool renews;                      /* the caller ends this connection to begin another */
    bool foreign;                     /* no member is called at the caller's address */
    uint32_t turn_bytes, turn_frames; /* that it said in this turn */
    uint64_t opened_ms;
    uint64_t probed_ms; /* PRESENT: it was asked whether it is there; 0: not, or it answered */
    raft_node_id from;  /* 0 while SILENT */
    struct raft_cluster_id cluster; /* by its greeting, as is what it reads: */
    uint32_t format;
    struct channel channel; /* its frame buffer: greeting while SILENT, then memory */
    uint8_t greeting[PEERS_GREETING_BYTES];
    uint8_t *memory; /* of PEERS_IN_BYTES, once it was PRESENT or WAITING */
};

/*
 *   NONE ──▶ RESOLVING ──▶ OPEN                       a name; an address goes straight to OPEN
 *     ▲          └──▶ CLOSING ──┐                     not of this machine, yet
 *     └──────────┴──────────────┘                     again after PEERS_LISTEN_AGAIN_MS
 */
enum listener_state { LISTENER_NONE, LISTENER_RESOLVING, LISTENER_OPEN, LISTENER_CLOSING };

struct peers {
    struct peers_options options;
    struct network network;
    bool closing;
    enum listener_state listener_state;
    uv_tcp_t listener; /* OPEN, CLOSING */
    uv_getaddrinfo_t listen_resolve;
    uint64_t listen_ms; /* NONE: when it is tried again */
    bool awaited;       /* that its address is not there was said, and it did not come since */
    bool told_loopback; /* that its name stands for what no other can call */
    uv_timer_t tick;    /* looks for connections whose time is over */
    bool tick_open;
    uv_idle_t again; /* open as `tick` is: active while a connection has more to say */
    struct link link[RAFT_PEERS_MAX];
    struct inlet inlet[PEERS_INLETS_MAX];
    /* When a refusal was last said, by link (the last row: of whoever is no member); 0: never. A
     * caller may give any id, so these are all the lines there are. */
    uint64_t told_ms[RAFT_PEERS_MAX + 1][PEER_REFUSAL_NUMBERS];
    uint64_t told_handshake_ms; /* likewise, of a handshake that failed, and why it did: */
    char told_handshake[TLS_TEXT_BYTES];
    uint32_t foreign_handshakes; /* since the last tick */
    uint64_t found_ms;           /* from when on this node may found a cluster */
    bool told_claim;             /* founding_held was logged */
    uint64_t random;
    uint32_t keys;        /* generation: counts peers_renew */
    raft_node_id renewed; /* whose connection was made anew last */
    uint64_t renewed_ms;
    struct peers_measures measures;
};

/* --- peers_claims.c */
/* Delays the founding of a cluster if this refused caller belongs to a running one. */
void claims_note(struct peers *peers, const struct peer_hello *hello);
bool claims_allow_founding(struct network *network);

/* --- peers_inlets.c */
/* Takes over the accepted socket `fd`, or with -1 the one that libuv holds for the listener.
 * Returns false, and takes nothing, if no inlet is free. */
bool inlet_accept(struct peers *peers, int fd);
void inlets_tick(struct peers *peers);
/* The members are others now: who was removed is told, who is new may have greeted before. */
void inlets_revalidate(struct peers *peers);
/* The authorities are others now: who shows no certificate of theirs is cut off. */
void inlets_renew(struct peers *peers);
void inlets_close(struct peers *peers);

/* --- peers_links.c */
/* nullptr: it is no other member. */
struct link *peers_link(struct peers *peers, raft_node_id id);
/* That of the cluster's entries: a node that does not read them has nothing to say here. */
uint32_t peers_format(const struct peers *peers);
void link_start(struct link *link);
void link_close(struct link *link);
/* Its node is no member any more: closed, and free when that is done. */
void link_leave(struct link *link);
/* If the connection was made with older keys and nothing is unsent, asks the callee to end it and
 * returns true. Another one is made when it has ended. */
bool link_renew(struct link *link);
/* The node is there: it has just called. */
void link_nudge(struct link *link);
void link_send(struct link *link, struct bytes frames);
void link_flush(struct link *link);
/* Small packets go at once; a side that takes nothing for dead_ms is dead. */
void peers_tune(const struct peers *peers, uv_tcp_t *tcp);

#endif
