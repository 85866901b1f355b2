/*
 * struct replica: the sections of the driver, put together. For those who carry out what the core
 * says (replica.c, persist.c, apply.c) and for start.c; a section knows the driver and itself.
 */
#ifndef ROLLCALL_REPLICA_TURN_H
#define ROLLCALL_REPLICA_TURN_H

#include "raft/replica/members/changes.h"
#include "raft/replica/snapshot/digests.h"
#include "raft/replica/fitness.h"
#include "raft/replica/flush.h"
#include "raft/replica/handover.h"
#include "raft/replica/recovery/lives.h"
#include "raft/replica/members/membership.h"
#include "raft/replica/messages.h"
#include "raft/replica/readers.h"
#include "raft/replica/reads.h"
#include "raft/replica/recovery/rejoin.h"
#include "raft/replica/snapshot/renewal.h"
#include "raft/replica/snapshot/saves.h"
#include "raft/replica/snapshot/snapshot_receive.h"
#include "raft/replica/snapshot/snapshot_send.h"
#include "raft/replica/writes.h"

struct replica {
    struct driver driver;
    struct raft *raft;

    struct messages messages;
    struct writes writes;
    struct reads reads;
    struct membership membership;
    struct changes changes;
    struct digests digests;
    struct rejoin rejoin;
    struct lives lives;
    struct repair repair;
    struct snapshot_sends sends;
    struct snapshot_receive receive;
    struct saves saves;
    struct renewal renewal;
    struct flush flush;
    struct fitness fitness;
    struct handover handover;

    struct wal_recovered recovered;
    bool members_ignored; /* the options named others than the directory knows */
    bool durable;         /* the log reached this mark, and the core does not know it yet */
    struct raft_mark mark;
    uint64_t deadline_ms; /* the core's */
    uint64_t wal_tick_ms, tick_ms;
    bool leader_known; /* when it last looked */
    raft_node_id leader;
    raft_term leader_term;
    enum leader_change leader_change;
    uint64_t work_until; /* the reading of the meter at which this batch of entries ends */
    struct readers readers;
    uint64_t spent;      /* the work that the slices of the next entry have taken so far */
    uint64_t slice_work; /* the budget for one slice of an entry */
    raft_term measured_leader_term, measured_election_term;

    struct entries entries;
    struct replica_measures measures;
    struct raft_output output;
    uint8_t frame[DRIVER_FRAME_BYTES];
    uint8_t scratch[RAFT_APPEND_BYTES_MAX];
};

/* start.c: moves a restored state and its log to their base, once the cluster's id is known. */
void replica_move_to_base(struct replica *replica);
/* persist.c: the log and memory take what the core wants durable. */
void replica_persist(struct replica *replica, const struct raft_persist *persist);
/* apply.c: the state takes what is committed, as much as a turn may. */
void replica_apply(struct replica *replica);
/* apply.c: before the start, applies the log to `fsm` up to `last`. Returns what wal_read does. */
[[nodiscard]] int replica_replay(struct replica *replica, struct fsm *fsm, raft_index last);
/* It is more than a turn may. */
bool replica_is_behind(const struct replica *replica);

#endif
