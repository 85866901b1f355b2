/*
 * What must be true whatever happens. After each step, of the node that stepped:
 *
 *   core          raft_check: the invariants of raft/core/state.h
 *   elections     one leader a term                                     (paper, Figure 3)
 *   votes         a node's vote in a term is for one candidate, crashes or not
 *   completeness  a new leader's log ends at or after all that was committed in terms before its
 *                 own, with the same term there                         (§5.4)
 *   commits       an entry that was committed is never another one      (§5.3, log matching)
 *   states        the entry applied at an index, and the state after it, are the same everywhere,
 *                 after crashes and snapshots too (digest)              (§5.4.3)
 *   healthy       no node is disabled as diverged, or reports that another log has diverged
 *   forward       term, commit and applied never go back within a life, the term never at all
 *   durable       what a node said its disk has, it finds again; what is acknowledged to a client
 *                 is on a majority's disks
 *   once          no request is executed by two entries
 *   model         the first time that an entry is applied anywhere, its answer and the state after
 *                 it are those of plain lists (tests/unit/raft/directory/model/model.h) that apply
 * it too
 *
 * clients.h, isolation.h, ledger.h, mirrors.h, resources.h, upgrades.h and watchers.h have the
 * other rules.
 */
#ifndef ROLLCALL_TESTS_SIM_RULES_H
#define ROLLCALL_TESTS_SIM_RULES_H

#include "raft/node/replica_users.h"
#include "tests/unit/raft/directory/model/model.h"
#include "tests/sim/ledger.h"
#include "tests/sim/net.h"

struct rules_entry {
    bool applied;
    uint64_t op;           /* of clients; 0: none */
    uint64_t digest;       /* of the state after it */
    uint64_t time_ms;      /* of the log after it */
    uint64_t term;         /* as committed; 0: not known */
    uint64_t committed_in; /* the term of the node that first called it committed */
};

/* What is known of one node, whatever its life. */
struct rules_node {
    uint64_t term, commit, applied; /* in this life */
    uint64_t term_ever;
    uint64_t lost_term; /* the highest term_ever with which it lost a disk */
    bool leads;
    uint64_t acked_term, acked; /* it told the leader of this term that its disk has so much */
    uint32_t votes_room;
    uint8_t *vote; /* by term */
};

struct rules {
    uint32_t terms;     /* room of `leader` */
    uint8_t *leader;    /* by term */
    uint64_t committed; /* the highest index that any node called committed */
    /* In a restored cluster: the state that its founders began with, and the index after which its
     * log begins (raft/directory/state.h). The base is 0 until a node shows it. */
    struct fsm_status provisional;
    uint64_t base;
    uint64_t room;
    struct rules_entry *entry; /* by index - base */
    struct rules_node node[SIM_NODES + 1];
    uint64_t checks;
    struct model model; /* of all that was applied anywhere; no room until something was */
    struct ledger ledger;
    struct map rows; /* after the model's last entry, pinned at the node that applied it first */
};

struct world;

void rules_done(struct rules *rules);

/* After a call into the node, while its replica runs. */
void rules_step(struct world *world, uint32_t node);
/* It sends this message of the core's. */
void rules_sent(struct world *world, uint32_t node, const struct raft_message *message);
/* It has opened its log. */
void rules_opened(struct world *world, uint32_t node, const struct wal_recovered *recovered);
void rules_died(struct world *world, uint32_t node);
/* Its disk is empty: it remembers nothing. */
void rules_wiped(struct world *world, uint32_t node);
/* A state has applied this entry; request and answer nullptr: it holds none. */
void rules_applied(struct world *world, uint32_t node, uint64_t index,
                   const struct users_request *request, const struct users_answer *answer);
/* Returns how the ledger decides a command after this applied entry. */
enum denial rules_denial(struct world *world, const struct users_command *command, uint64_t index);
/* A client is told that entry `index` is executed. */
void rules_acknowledged(struct world *world, uint64_t index);
/* The last entry at or before `index` that executed a request: what a reader at `index` saw. */
uint64_t rules_last_change(struct world *world, uint64_t index);
/* This state is the one that others have after its last entry. */
void rules_state(struct world *world, uint32_t node, const struct fsm *fsm);

#endif
