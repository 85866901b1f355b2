/*
 * Writes that wait: for a leader, then for their entry.
 *
 *             no leader, or it refused
 *                ┌──────────────┐
 *                ▼              │
 *   write ──▶ UNSENT ──▶ SENT (proposed here, or at the leader) ──▶ an entry with its id is applied
 *                ▲              │
 *                └──────────────┘
 *             another leader or term
 *
 * At the leader, a write stays UNSENT until it is admitted (admission.h). One that was forwarded
 * is given back as CALL_LIMIT before its node would take it for lost, and that node sends it again.
 * A retry whose id is in the log is never refused: the entry of the earlier try answers it.
 */
#ifndef ROLLCALL_REPLICA_WRITES_H
#define ROLLCALL_REPLICA_WRITES_H

#include "raft/base/siphash.h"
#include "raft/replica/admission.h"
#include "raft/replica/driver.h"
#include "raft/replica/forwards.h"

#include <sys/queue.h>

struct pending {
    struct pending *hash_next;
    TAILQ_ENTRY(pending) link; /* in `unsent` or `sent` */
    struct request_id id;
    struct replica_client client;
    raft_node_id from; /* who forwarded it; 0: the client is here */
    uint64_t born_ms;
    uint64_t born_ns; /* by the clock to measure by */
    bool sent;
    raft_node_id sent_to;
    uint64_t sent_ms;
    struct peer_ticket ticket; /* of the FORWARD that brought it, or of the last that sent it */
    bool refusable;            /* No refusal was counted for that last one. */
    uint64_t term;             /* for which it was last sent: forwards.h, rule 5 */
    uint32_t in_doubt;     /* sendings for that term of which nobody said that they are in no log */
    uint64_t earlier_term; /* the highest term of other such sendings, or 0 */
    enum call_reason reason; /* of the last refusal */
    bool held;               /* It was not admitted, */
    struct fsm_cost cost;    /* at this cost. */
    struct fair_item item;   /* queued while it is large and unsent */
    uint32_t len;
    uint8_t request[]; /* an fsm_request */
};

TAILQ_HEAD(pending_list, pending); /* oldest first */

struct writes {
    struct pending **bucket;
    struct siphash_key key;
    uint32_t count;     /* of clients here: those in the hash */
    uint32_t forwarded; /* of others */
    uint64_t bytes, forwarded_bytes;
    struct pending_list unsent, sent;
    struct forwards forwards;
    struct peer_ticket ticket; /* the last that this process used */
    struct admission admission;
    uint64_t wake_ms; /* when the unsent writes are to be considered again, or UINT64_MAX */
    uint64_t forward_after_ms;               /* the leader refused: not before */
    uint64_t gather_until_ms;                /* Until then, writes wait for the last proposal. */
    uint64_t time_ms;                        /* that the state knows, of the clocks in the log, */
    uint64_t time_since_ms;                  /* and since when it knows no later one */
    raft_index proposed_first;               /* of the proposal that the core was given last */
    uint32_t proposed;                       /* its entries; 0: none waits for its result */
    bool turned_away;                        /* the core took none: not again in this turn */
    uint32_t sizes[RAFT_APPEND_ENTRIES_MAX]; /* of its entries */
    struct pending *proposal[RAFT_APPEND_ENTRIES_MAX]; /* its writes, which are still unsent */
};

[[nodiscard]] int writes_init(struct writes *writes, uint64_t random);
void writes_done(struct writes *writes);

/* replica_write. */
void writes_ask(struct writes *writes, const struct driver *driver, struct replica_client client,
                const struct request_id *request, struct bytes command);
/* Another node forwards one. -EBADMSG: it cannot be read. */
[[nodiscard]] int writes_forwarded(struct writes *writes, const struct driver *driver,
                                   raft_node_id from, const struct peer_forward *forward);
void writes_forward_refused(struct writes *writes, const struct driver *driver, raft_node_id from,
                            const struct peer_forward_refused *refused);

/* On the leader the next proposal, which is in driver->entries already; elsewhere none, and what
 * waits is forwarded. The core's answer to it must come before the next call. */
bool writes_next(struct writes *writes, const struct driver *driver, struct raft_event *ret_event);
void writes_proposed(struct writes *writes, const struct driver *driver, bool accepted);

/* What was sent to this node may be lost. nullptr: to any, because the leader or the term changed.
 */
void writes_unsend(struct writes *writes, const raft_node_id *to);
void writes_applied(struct writes *writes, const struct driver *driver,
                    const struct fsm_request *request, uint64_t index, uint64_t work,
                    struct bytes answer);
/* The state is another: it may hold what waits. */
void writes_installed(struct writes *writes, const struct driver *driver);
/* What has waited too long ends; what was sent long ago is sent again. */
void writes_tick(struct writes *writes, const struct driver *driver, uint64_t now_ms);
/* Sees what the state knows of the time; before each step, so that it is known since when. */
void writes_observe_clock(struct writes *writes, const struct driver *driver);

#endif
