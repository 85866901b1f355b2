/*
 * What nodes remember of one another, so that a disk that was put back to an earlier copy is known
 * at once (core/raft.h, ROLLED BACK NODES), not only by a leader that misses an entry.
 *
 * A directory counts its starts, durably, before the process says anything; each process draws a
 * number of its own. When a connection stands a node says which start of which disk it is, and what
 * it has seen of the other: the latest start and its number, the latest term that was durable
 * there, and the last entry that the other acknowledged to it. Terms are said when they change,
 * too. A node was put back if anybody saw
 *   - a later start of its disk;
 *   - the same start, or one of the last few, of another process: the count is an earlier copy's;
 *   - its disk in a later term than the one it is in;
 *   - another disk of it since, or one that acknowledged or led in a later term than it is in;
 *   - an acknowledgement of an entry behind the end of its log, by the order of §5.4.1. (A log may
 *     end earlier than it once did, after a truncation that nothing could follow: then the node
 *     waits for an entry of the leader that had it truncated, and is sure by that.)
 *   - that it led in a later term than the one in which this process found the disk, or in that
 *     term with a longer log. A leader acknowledges nothing to others; instead it tells them how
 *     far its log is durable: before each commit index that may rest on its own copy, and
 *     otherwise at most LEADING_AGAIN_MS late. It removes nothing in its term (Leader Append-Only,
 *     §5.3).
 *
 * It says so, goes on as a start that nobody has seen, and is recovering. How far its log must
 * reach is what it acknowledged to those who remember, if that was in the last term in which it was
 * seen. While nobody does it asks as a node does that lost all (replica/recovery/rejoin.c), and its
 * leader, too.
 *
 * A node that has just started gives no vote until all others have said what they saw of it, or a
 * while has passed: a vote that it forgot is not to be given twice meanwhile. What nobody remembers
 * who runs and can be reached is not detected: memory ends with the process.
 */
#ifndef ROLLCALL_REPLICA_LIVES_H
#define ROLLCALL_REPLICA_LIVES_H

#include "raft/replica/driver.h"

/* Disks that a member had before, the newest ones. */
#define LIFE_DISKS 4u
/* A leader says so often how far its log is durable, if that changed and nothing is committed. */
#define LEADING_AGAIN_MS 100u

/* The latest that was seen of a member on its disk; disk 0: nothing. */
struct life_seen {
    uint64_t disk, start, number;
    raft_term term;         /* durable there */
    struct raft_floor last; /* what it acknowledged to this node */
    raft_term led;          /* the last in which it said that it leads, and */
    raft_index led_last;    /* its last entry that was durable there then */
    bool knows_us;          /* the member has seen this process, and nothing that is later */
    uint64_t before[LIFE_DISKS];
    raft_term term_before; /* the same of all disks before */
    struct raft_floor last_before;
};

struct lives {
    struct life_seen seen[RAFT_PEERS_MAX]; /* see driver_peer */
    uint64_t began_ms;                     /* of the first turn; 0: it is to come */
    uint64_t sent_ms;
    raft_term sent_term;
    uint64_t led_ms;      /* when this leader told the others how far its log is durable: */
    raft_index told_last; /* up to here */
    /* The log's end and the term that the disk had at the start, what this process told as leader,
     * or what it was told: the furthest of these. Beyond it, others remember what was lost. */
    struct raft_floor led;
    uint64_t start; /* since the node last had all: that others saw it, or later ones, is news */
    uint64_t logged_ms, word_ms;
    bool may_vote; /* from now on, for the life of the process */
    /* Of what was received last, until lives_next has dealt with it: */
    bool was_put_back;          /* this node, by the word of */
    raft_node_id witness;       /* this one, */
    struct peer_life testimony; /* which says so */
    raft_node_id put_back;      /* this other node says it of itself; 0: none */
    raft_node_id asker;         /* and this one wants an answer; 0: none */
};

/* The log is open. */
void lives_begin(struct lives *lives, const struct driver *driver);
void lives_peer_up(struct lives *lives, const struct driver *driver, raft_node_id peer);
/* -EBADMSG: it cannot be. */
[[nodiscard]] int lives_received(struct lives *lives, const struct driver *driver,
                                 raft_node_id from, const struct peer_life *life);
[[nodiscard]] int lives_leading(struct lives *lives, const struct driver *driver, raft_node_id from,
                                const struct peer_leading *leading);
/* What the core must know before anything else is taken from others: SELF_ROLLED_BACK,
 * PEER_ROLLED_BACK. When it knows, whoever asked is answered. */
bool lives_next(struct lives *lives, const struct driver *driver, struct raft_event *ret_event);
/* The core agreed that this node was rolled back, by the event that lives_next gave. */
void lives_rolled_back(struct lives *lives, const struct driver *driver);
/* Before this node gives its vote, or asks for others': who counts it knows then in which term this
 * node is, and remembers it. */
void lives_vote(struct lives *lives, const struct driver *driver);
/* The commit index has risen, and the messages that say so are not yet sent. */
void lives_committed(struct lives *lives, const struct driver *driver);
/* A member that has all it acknowledged acknowledged something to this leader. */
void lives_acknowledged(struct lives *lives, const struct driver *driver, raft_node_id from);
/* All others have said what they saw of this node, or it has waited for long enough. */
bool lives_may_vote(struct lives *lives, const struct driver *driver);
void lives_tick(struct lives *lives, const struct driver *driver, uint64_t now_ms);

#endif
