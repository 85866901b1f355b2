/*
 * Membership changes: commands, and what a leader makes of them.
 *
 * A command (wire/change.h) goes from the node that is asked to the leader, which writes what is
 * wanted into the list of members, as an intention, and answers when that is committed. Whoever
 * leads then carries it out, so that nothing depends on who asked:
 *
 *     ADD, REPLACE   learner, joining ──▶ voter, and whom it replaces goes in the same step
 *     REMOVE         leaving ──▶ gone; its id is retired
 *
 *   1. A change begins from a list that is committed, in the leader's own term, and ends in one
 *      (core/membership.c). So there is one at a time.
 *   2. A learner votes once it is reachable, has all it acknowledged, and was at most
 *      CHANGES_LAG_MAX entries behind for CHANGES_STEADY_MS. (It acknowledges entries after a
 *      snapshot only when its own store has that.)
 *   3. A change is refused when the voters that would be left, alive and caught up, are no
 *      majority. A node counts as alive if it has answered since the command came, and since the
 *      change for which the command waited began.
 *   4. A leader that is to go hands leadership over first.
 */
#ifndef ROLLCALL_REPLICA_CHANGES_H
#define ROLLCALL_REPLICA_CHANGES_H

#include "raft/replica/driver.h"
#include "raft/wire/change.h"

#define CHANGES_LAG_MAX     1000u
#define CHANGES_STEADY_MS   3000u
#define CHANGES_WAITING_MAX 16u
/* Who was silent for so long, since this node leads, does not keep the format from rising. */
#define CHANGES_SILENT_MS 60000u

/* A command that was asked here, by a client or another node, and is not answered yet. */
struct change_request {
    bool open;
    struct replica_client client;
    raft_node_id from; /* 0: the client is here */
    uint64_t number;   /* of the request there */
    uint64_t born_ms;
    uint64_t sent_ms; /* to the leader; 0: not */
    struct change change;
    char address[MEMBER_ADDRESS_BYTES_MAX + 1];
};

struct changes {
    struct change_request request[CHANGES_WAITING_MAX];
    uint64_t
        steady_ms[RAFT_PEERS_MAX]; /* since when it has caught up, see driver_peer; 0: it has not */
    uint64_t transfer_ms;          /* when leadership was last handed over for a change */
    uint64_t proposed_ms;          /* when this node last began a change */
    /* The request that needed the last change. It is answered before others are served, because an
     * opposite command would undo its change, and the two would alternate. */
    uint32_t served;
    uint64_t next_check_ms;
    uint64_t leads_ms; /* since when this node leads, about */
    /* Since when a member's next step is wanted, by driver_peer; 0: there is none. The last slot
     * is of members whom this node does not call, because it was told that they are none. */
    uint64_t wanted_ms[RAFT_PEERS_MAX + 1];
    const struct members *moved; /* see replica_move */
    /* Given to the core, which has not said yet whether it takes it. */
    bool proposed;
    raft_index proposed_index;
    struct members members;
    struct raft_configuration configuration;
};

/* replica_change: the command's text is borrowed for the call. */
void changes_ask(struct changes *changes, const struct driver *driver, struct replica_client client,
                 const struct change *change);
/* -EBADMSG: it cannot be read. */
[[nodiscard]] int changes_requested(struct changes *changes, const struct driver *driver,
                                    raft_node_id from, const struct peer_change *request);
[[nodiscard]] int changes_answered(struct changes *changes, const struct driver *driver,
                                   const struct peer_change_response *response);

/* CHANGE_PROPOSED, whose entry is in driver->entries already, or TRANSFER_ASKED. */
bool changes_next(struct changes *changes, const struct driver *driver, uint64_t now_ms,
                  struct raft_event *ret_event);
/* What the core made of the proposal. */
void changes_proposed(struct changes *changes, const struct driver *driver, bool accepted);
void changes_tick(struct changes *changes, const struct driver *driver, bool majority_empty,
                  uint64_t now_ms);
/* For people. */
enum change_state changes_state(const struct changes *changes, const struct driver *driver,
                                const struct member *member);
/* How many voters may fail now, of those that lived since; for a leader. */
uint32_t changes_spare(const struct driver *driver, uint64_t since_ms);

#endif
