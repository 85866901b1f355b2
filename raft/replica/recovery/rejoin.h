/*
 * A node that is recovering and does not know how far its log must reach (core/raft.h, RECOVERING
 * NODES) asks every other member where its log ends and which term it is in; when all have answered
 * it asks them all once more. The furthest of all these ends is its floor. A node that does not
 * know its cluster learns it from these answers first (replica/members/identity.c).
 *
 * Why twice: what this node acknowledged and forgot may be counted by a leader still. If that
 * leader leads when it first answers, its log has the entry. If it leads no more, others may have
 * acknowledged the same entry between their first answer and its last moment: their second says so.
 * And whoever got a forgotten vote had at least the vote's term when it asked for it.
 *
 * Whom it asks: the voters of the newest list that it knows, which for a node without a log is at
 * first only its options. RULE: an answer counts only if this node asks every voter that the
 * answering node knows. So wrong options can make a node wait, but cannot give it too low a floor.
 *
 * A node is empty from a start without a log until it has recovered, even if it restarts or is sent
 * entries meanwhile. RULE: once the cluster has had a leader, an empty node takes no floor from a
 * round in which a majority of the voters is empty. That majority may have committed entries that
 * nobody else has, even if another node still believes that it leads. Without floors nobody is
 * elected and nothing is committed, until a lost disk returns or an operator restores.
 *
 * The rule does not stop a new or restored cluster. Its first leader was elected by a majority that
 * has durable floors, and so recovers without asking again; late nodes are then a minority.
 * An empty node whose floor no leader wrote is such a founder. It has lost nothing, so the reports
 * leave it out, although it asks again after a restart.
 */
#ifndef ROLLCALL_REPLICA_REJOIN_H
#define ROLLCALL_REPLICA_REJOIN_H

#include "raft/replica/driver.h"

struct rejoin {
    uint64_t questions;            /* asked in this life: each has a number of its own */
    uint32_t round;                /* of asking */
    bool answered[RAFT_PEERS_MAX]; /* in this round, see driver_peer */
    uint32_t answers;
    uint32_t empty_answers; /* The peers that were empty in this round, a bit each. */
    uint32_t empty_peers;   /* Likewise, by their last word since a leader was known. */
    bool majority_empty;    /* For reports only. Nodes that kept their logs set it too. */
    raft_term highest;
    raft_index last; /* the furthest end of a log */
    raft_term last_term;
    uint64_t asked_ms, done_ms;
    raft_node_id unknown_voter, known_by; /* why an answer of this round did not count; 0: none */
    uint64_t report_ms;                   /* when to check whom it waits for; 0: it does not wait */
    uint64_t reported_question;           /* at the last check: only a round that lasts is logged */
    char reported[400];                   /* what was logged last of that */
    bool done;
    bool untold;     /* and the core does not know it yet */
    bool recovering; /* when it last looked */
};

void rejoin_peer_up(struct rejoin *rejoin, const struct driver *driver, raft_node_id peer);
/* -EBADMSG: it cannot be. */
[[nodiscard]] int rejoin_received(struct rejoin *rejoin, const struct driver *driver,
                                  raft_node_id from, const struct peer_log_position *log_position);
/* FLOOR_KNOWN, when all have answered twice. */
bool rejoin_next(struct rejoin *rejoin, struct raft_event *ret_event);
void rejoin_tick(struct rejoin *rejoin, const struct driver *driver, uint64_t now_ms);
/* Records for the reports whether this peer is empty. */
void rejoin_record_empty(struct rejoin *rejoin, const struct driver *driver, raft_node_id peer,
                         bool empty);
bool rejoin_is_of_empty_majority(const struct rejoin *rejoin, const struct driver *driver,
                                 raft_node_id id);
/* What was heard of the ends of logs counts no more: the node forgot something else. */
void rejoin_again(struct rejoin *rejoin);

#endif
