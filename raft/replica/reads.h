/*
 * Reads that wait. All that came while a round was under way share the next one: an index from the
 * leader (ReadIndex, thesis §6.4), then the state here must have got there.
 *
 * There is one exception, so that costly entries do not hold up the reads of others. While the
 * committed entries take more than one turn, a read is answered from the applied state if all
 * entries from there to the round's index are committed commands that do not concern the read. Its
 * answer is then the same as at that index, so it is still linearizable. Otherwise it waits for the
 * last entry that concerns it, and is compared again.
 */
#ifndef ROLLCALL_REPLICA_READS_H
#define ROLLCALL_REPLICA_READS_H

#include "raft/replica/driver.h"

struct waiting_read {
    struct replica_client client;
    uint64_t born_ms;
    uint64_t min_index;
    uint64_t round_index; /* It waits for those entries up to here that concern it. */
};

enum round_phase {
    ROUND_NONE,
    ROUND_WANTED, /* to be asked for, again perhaps */
    ROUND_ASKED,
    ROUND_READY, /* once its index is applied */
};

struct reads {
    struct waiting_read *gathered; /* for the next round */
    uint32_t gathered_count;
    struct waiting_read *asking; /* in the round */
    uint32_t asking_count;
    struct waiting_read *behind; /* could be answered, but for their min_index */
    uint32_t behind_count;
    enum round_phase phase;
    uint64_t token; /* counts rounds, from a number drawn at the start: answers to the rounds of an
                       earlier life are older than the reads of this one */
    uint64_t asked_ms, retry_ms;
    raft_index index;
    uint32_t compared; /* reads with entries, in this delivery */
    bool ready;        /* the first round is done: see replica_hooks */
};

[[nodiscard]] int reads_init(struct reads *reads, uint64_t random);
void reads_done(struct reads *reads);

/* replica_read. */
void reads_ask(struct reads *reads, const struct driver *driver, struct replica_client client,
               bool stale, uint64_t min_index);
/* Drops the read of this call, or with nullptr all reads of the connection. */
void reads_forget(struct reads *reads, uint64_t connection, const uint64_t *call);

/* The next round, when one is wanted and there is a leader to ask. */
bool reads_next(struct reads *reads, const struct driver *driver, uint64_t now_ms,
                struct raft_event *ret_event);
void reads_round_ready(struct reads *reads, uint64_t token, raft_index index);
void reads_round_refused(struct reads *reads, const struct driver *driver, uint64_t token);
/* Another leader: ask again at once. */
void reads_again(struct reads *reads);
/* Answers the round, when the state has got there. */
void reads_deliver(struct reads *reads, const struct driver *driver);
/* Reads whose round takes too long are refused for `reason`. */
void reads_tick(struct reads *reads, const struct driver *driver, enum call_reason reason,
                uint64_t now_ms);

#endif
