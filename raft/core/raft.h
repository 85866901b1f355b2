/*
 * Consensus: the contract. One pure function, raft_step, takes an event and returns what to do. It
 * does no I/O, reads no clock, uses no memory outside struct raft, and no randomness but its own
 * seeded generator: the same events give the same outputs, bit for bit.
 *
 * The core knows each entry by index and term only; the driver keeps the payloads. § refers to "In
 * Search of an Understandable Consensus Algorithm" (extended version); Ongaro's thesis is named
 * where it is meant.
 *
 * THE DRIVER'S DUTIES. After each step, carry the output out in the order of its members:
 *   1. persist: write it to stable storage, in the order of the steps. One flush may cover many
 *      steps. When a flush is done, step PERSISTED with the mark of the last persist in it.
 *   2. sends: send them now, without waiting for 1. A message that promises something about this
 *      node's storage (a vote, an acknowledgement, a new term) is output only after storage has it,
 *      by the step PERSISTED. Messages may be lost, repeated and reordered.
 *   3. apply: hand these entries to the state machine, in order, once. They are committed, and so
 *      durable on a majority.
 *   4. results: tell the caller. ACCEPTED is a place in the log, not yet an acknowledgement.
 *   5. deadline: step TICKED no later than then (milliseconds of the same clock as now_ms).
 * A failed write ends the process: there is no event for it.
 *
 * RECOVERING NODES. A node whose storage was wiped, or lost the end of its log, forgot entries it
 * had acknowledged and perhaps votes. If it contradicted them, acknowledged writes could be lost.
 * So its hard state says `recovering` until its log is complete again. Meanwhile it never
 * campaigns, and its answers do not count: to the others it is like a node that is down, except
 * that they send it the log or a snapshot, which it stores and acknowledges.
 *
 * Its log must reach a `floor`: the end of a log that certainly has all entries it acknowledged.
 *   - If votes are remembered and the last entry's header is readable, that entry is the floor.
 *   - Else the driver asks every other member where its log ends, and when all have answered asks
 *     them all again (raft/replica/recovery/rejoin.c). The floor is the furthest of all these
 *     answers; the driver steps FLOOR_KNOWN. It covers every entry that the node forgot but had
 *     acknowledged: (1) If the leader it acknowledged to still led when first asked, that leader's
 *     log had the entry, and its answer says so. (2) If not, no acknowledgement to it counts any
 *     more. If the entry was committed before, a majority has it, and at least one of them says so
 *     when asked again.
 * With a floor, a recovering node votes for logs that reach both the floor and its own log's end;
 * without one it votes for nobody. (So if all nodes lost the ends of their logs in a power cut,
 * they elect the one with the longest log, but wait for a node that is down and may have more.) The
 * node has recovered when its durable log reaches the floor: by §5.4.1 it has all that is
 * committed.
 *
 * Case (2) fails if that whole majority was wiped. So the hard state also says `emptied` until a
 * wiped node has recovered, and the driver gives it no floor while a majority says so.
 *
 * DAMAGED NODES. If all entries of a log are known, but some payloads are damaged, the log is
 * restored whole. The node votes by it, but does not lead and does not count otherwise, until the
 * driver has fetched the payloads from others and steps REPAIRED. The event DAMAGED reports damage
 * found while running. A damaged configuration entry is restored as any valid configuration, since
 * only a leader decides by it; CONFIGURATION_REPAIRED says what it really is.
 *
 * ROLLED BACK NODES. A node whose disk was restored from an earlier copy forgot acknowledgements
 * and votes without knowing it. A leader can prove it: the node refuses an entry at or below
 * `match`, in a round that began after it acknowledged `match` (thesis §6.4). It sent that refusal
 * after an append of the round had arrived, so no late, repeated or reordered refusal can look like
 * one. If a refusal proves nothing yet, the leader begins another round and looks at its answer.
 * With proof
 *   1. it reports ROLLED_BACK, and ignores what the node said before a round that begins now;
 *   2. it sends FORGOT, and again after each answer that does not say recovering: the node is then
 *      recovering, with its old match as floor, and does not vote any more in the current term;
 *   3. it sends the log, and counts the node again when that has all entries up to the floor.
 * Its answers still count as signs of life, so its leader need not step down: a leader and a rolled
 * back node alone go on without an election.
 *
 * The driver can also find out: nodes remember of each other which start of which disk they saw, in
 * which term, and what it acknowledged to them (raft/replica/recovery/lives.c). SELF_ROLLED_BACK
 * makes the node recovering before it votes. Its floor is the last entry it acknowledged to a node
 * that remembers. If none does, it gets a floor like any other recovering node, or from the leader,
 * which the driver tells by PEER_ROLLED_BACK. Entries that were committed with the node's help were
 * in the leader's log when it was elected (Leader Completeness, §5.4.3), or the node acknowledged
 * them to this leader, so the further of these two ends is a floor.
 *
 * FOUNDING. The first configuration of a new cluster is `implied`: each node is given it, and no
 * log has it. The first leader begins its term with an entry of kind CONFIGURATION, made by the
 * core, instead of a NOOP. So from the first entry on, only the log decides who votes. For §5.4.2
 * and §8 this entry works like a NOOP. A restored log begins with such an entry too, even if its
 * leader has the configuration from a snapshot: the node that sent the snapshot needs the entry.
 *
 * LOST SNAPSHOTS. The snapshot says who votes where the log begins. If it was lost, or is an old
 * copy, entries that are gone may have changed that, and a majority by an older configuration need
 * not overlap with one by the present (thesis §4.1). So the driver remembers who votes beside the
 * log. If that is lost, too, the configuration is `outdated`, and the node does not campaign by it.
 * A snapshot that is installed replaces the configuration of its last entry in any case.
 *
 * DIVERGED NODES. Committed entries are the same everywhere (State Machine Safety). If a leader has
 * another term at or below this node's commit index, promises were broken, for example by restored
 * disks. It reports DIVERGED. Until its process ends, it accepts nothing and gives no vote or read.
 *
 * No healthy node may be disabled. Such a node can have a snapshot of what was committed in a term
 * that it never saw or has forgotten, and can still follow a deposed leader. So while its commit
 * index comes from a snapshot, it only drops a contradicting entry, until the leader commits it.
 *
 * If two leaders shared a term, equal terms hide the difference. A leader can still notice that a
 * follower has committed more than the leader's log holds. Once it has been told, that follower
 * must never count or serve a read again, even when the log has grown or another node leads:
 *   1. The leader marks the peer. It counts none of its answers, grants it no read, and only asks
 *      it where its log ends. Once a majority has been in its term since the claim, it reports
 *      DIVERGED and replies to each answer with DIVERGENCE. Until then it may be deposed. No
 *      recovering node is part of that majority, not even the marked peer, because it may have
 *      forgotten a later term. A settled leader reports at once: all later leaders have its first
 *      entry, so whatever they commit beyond its log has a term that its followers have not seen.
 *   2. The follower obeys only its current leader, and only if its commit index exceeds the end of
 *      the log that the message states. It ignores a message from before its latest round, but it
 *      forgets that round when it loses its leader. So an emptied node is safe from an old
 *      DIVERGENCE only because TCP delivers no message to a later process of its receiver.
 *   3. The follower is then diverged, and stores that as `is_fenced` in its hard state. If it
 *      restarts before that, it forgets its commit index, and only this leader keeps it out.
 *   4. The leader removes its mark when the peer's log ends before the entry that it had claimed.
 *      Then the peer has been emptied, or the claim was false. A restart shortens no log.
 * If the leader's log is already as long as what the follower has committed, the core notices
 * nothing, and the follower goes on counting and serving. Only the comparison of digests reports
 * that case (raft/replica/snapshot/digests.c), and it disables no node.
 *
 * The core cannot fail. It refuses what it cannot do, and a refusal is data.
 */
#ifndef ROLLCALL_CORE_RAFT_H
#define ROLLCALL_CORE_RAFT_H

#include "raft/core/message.h"
#include "raft/core/types.h"

struct raft;

/* --- start ------------------------------------------------------------------------------------ */

struct raft_options {
    raft_node_id self;
    uint32_t election_ms;  /* a follower waits between this and twice this (§5.2) */
    uint32_t heartbeat_ms; /* a leader is heard at least so often; at most a fifth of election_ms */
    uint64_t seed;
};

/* What stable storage held: all zeros for a node that never ran, but for the configuration. */
struct raft_saved {
    struct raft_hard_state hard;
    bool damaged;              /* see DAMAGED NODES */
    raft_index snapshot_index; /* the last entry that the state machine's snapshot covers */
    raft_index log_start;      /* the entry before the log's first; its term */
    raft_term log_start_term;
    struct raft_configuration configuration; /* as of log_start: the snapshot's, or the first */
    bool implied;                            /* it is in no log: see FOUNDING */
    bool outdated;                           /* it is of before log_start: see LOST SNAPSHOTS */
};

/* A restored log begins in this term, at or above this index. No first leader writes that much. */
#define RAFT_RESTORED_TERM      1u
#define RAFT_RESTORED_INDEX_MIN (UINT64_C(1) << 40)

/* Returns false for the end of a new or restored log that has had no entry yet. */
bool raft_was_written_by_leader(raft_index last, raft_term term);

/* Bytes of a struct raft: the caller provides them, aligned as malloc would, and keeps them. */
size_t raft_size(void);

/*
 * Creates a node from what storage held. Then call raft_restore_entry for each entry of the stored
 * log, from log_start + 1 on, with terms that do not decrease; then take the first step, TICKED.
 * If the stored log does not hold the snapshot's last entry, drop it and set log_start to
 * snapshot_index: a crash came between a snapshot and the log that belongs to it.
 * -EINVAL: ids or times out of range, an invalid configuration, log_start above snapshot_index.
 */
[[nodiscard]] int raft_init(void *memory, const struct raft_options *options,
                            const struct raft_saved *saved, struct raft **ret_raft);

/*
 * `configuration` is nullptr unless the entry is one. -EINVAL when the term goes back or is above
 * the saved one; -ENOBUFS over RAFT_TERM_RUNS_MAX or RAFT_CONFIGURATIONS_MAX.
 */
[[nodiscard]] int raft_restore_entry(struct raft *raft, raft_term term, uint32_t bytes,
                                     const struct raft_configuration *configuration);

/* --- events: what happened -------------------------------------------------------------------- */

/*
 * How far stable storage has got. The core makes a mark for each persist; the driver hands it back
 * when that is durable. Each truncation begins a new `epoch`, so that a flush that was started
 * before it does not count for the new entries (the ABA problem of etcd's append threads).
 */
struct raft_mark {
    uint64_t epoch;
    raft_index last; /* the log's last entry */
    raft_term term;  /* hard state */
    bool voted;
};

enum raft_event_kind {
    RAFT_TICKED,             /* time passed */
    RAFT_RECEIVED,           /* a message came from another node */
    RAFT_PROPOSED,           /* new commands for the log */
    RAFT_CHANGE_PROPOSED,    /* a new configuration (thesis §4.3) */
    RAFT_READ_ASKED,         /* reads need an index at which they are linearizable (thesis §6.4) */
    RAFT_TRANSFER_ASKED,     /* another node should lead (thesis §3.10) */
    RAFT_PERSISTED,          /* everything up to this mark is durable */
    RAFT_COMPACTED,          /* a durable snapshot covers the log up to `index`, which is gone */
    RAFT_SNAPSHOT_INSTALLED, /* the state machine is that of a leader's snapshot, durably */
    RAFT_SNAPSHOT_SENT,      /* sending a snapshot to a peer has ended, or failed */
    RAFT_PEER_LOST,          /* the connection to a node ended: it may have died */
    RAFT_FLOOR_KNOWN,        /* how far the log of a recovering node must reach */
    RAFT_SELF_ROLLED_BACK,   /* others saw a later state of this node than its storage has */
    RAFT_PEER_ROLLED_BACK,   /* another node has found that out about itself */
    RAFT_DAMAGED,            /* an entry of the log turned out to be damaged */
    RAFT_REPAIRED,           /* no entry is damaged any more */
    RAFT_CONFIGURATION_REPAIRED, /* a damaged entry was this configuration */
};

struct raft_ticked {
    /* This node's disk is slow, and so may the disks be for which silent followers wait. A leader
     * does not step down in this step. */
    bool patient;
};

struct raft_received {
    const struct raft_message *message;
    /* Of an append: the size of each entry, and the configuration if its one entry is one. */
    const uint32_t *bytes;
    const struct raft_configuration *configuration;
    bool cut;     /* it had more entries, but the driver has no room for them now */
    bool no_vote; /* this node may have been rolled back: it votes for nobody, not even itself */
};

struct raft_proposed {
    uint32_t count;        /* 1 … RAFT_APPEND_ENTRIES_MAX */
    const uint32_t *bytes; /* of each */
};

struct raft_change_proposed {
    const struct raft_configuration *configuration;
    uint32_t bytes;
};

struct raft_read_asked {
    uint64_t token; /* the driver's name for the round, comes back in the result */
};

struct raft_transfer_asked {
    bool to_known; /* else: to whoever is furthest */
    raft_node_id to;
};

struct raft_persisted {
    struct raft_mark mark;
};

struct raft_compacted {
    raft_index index; /* at most the applied index */
};

/*
 * If `index` is at or below the commit index, only the configuration there is replaced. If the
 * log holds this entry, the entries after it stay; else persist.reset drops the whole log.
 */
struct raft_snapshot_installed {
    raft_index index;
    raft_term term;
    const struct raft_configuration *configuration;
    bool implied; /* the configuration is in no log yet: see FOUNDING */
};

struct raft_snapshot_sent {
    raft_node_id to;
    bool installed;
    raft_index index;
};

struct raft_peer_lost {
    raft_node_id peer;
};

/*
 * The node moves to the given term if that is higher, and counts as having voted for itself there,
 * unless it remembers its vote: so it votes for nobody else. Term 0 had no votes. Nothing happens
 * when the node is not recovering.
 */
struct raft_floor_known {
    raft_term term; /* the highest term in the answers */
    raft_index last;
    raft_term last_term;
};

/* The node was seen in this term, and acknowledged the log up to `floor`, if that is known. */
struct raft_self_rolled_back {
    raft_term term;
    struct raft_floor floor;
};

/* Only a leader does anything: see ROLLED BACK NODES. */
struct raft_peer_rolled_back {
    raft_node_id peer;
};

/* Before REPAIRED. Nothing happens when the log holds no configuration there. */
struct raft_configuration_repaired {
    raft_index index;
    const struct raft_configuration *configuration;
};

struct raft_event {
    enum raft_event_kind kind;
    uint64_t now_ms; /* any monotonic clock; not before the last event's */
    union {
        struct raft_ticked ticked;
        struct raft_received received;
        struct raft_proposed proposed;
        struct raft_change_proposed change_proposed;
        struct raft_read_asked read_asked;
        struct raft_transfer_asked transfer_asked;
        struct raft_persisted persisted;
        struct raft_compacted compacted;
        struct raft_snapshot_installed snapshot_installed;
        struct raft_snapshot_sent snapshot_sent;
        struct raft_peer_lost peer_lost;
        struct raft_floor_known floor_known;
        struct raft_self_rolled_back self_rolled_back;
        struct raft_peer_rolled_back peer_rolled_back;
        struct raft_configuration_repaired configuration_repaired;
    };
};

/* --- output: what to do ----------------------------------------------------------------------- */

/* Where to find the payloads of new entries. */
enum raft_entries_from {
    RAFT_FROM_PROPOSAL, /* the commands of the event, in order; or the configuration */
    RAFT_FROM_MESSAGE,  /* the last entries of the received append */
    RAFT_FROM_CORE,     /* there is none: the core made this entry, see `kind` */
};

struct raft_persist {
    bool wanted;     /* there is something to write, in this order: */
    bool hard_state; /* it changed: make it durable before, or with, what follows */
    struct raft_hard_state hard;
    bool reset; /* drop all entries; the next one comes after this index */
    raft_index reset_index;
    raft_term reset_term;
    bool truncate; /* drop entries from first_gone on; the one before it has this term */
    raft_index first_gone;
    raft_term term_before;
    raft_index first; /* new entries, from here on, of these terms */
    struct raft_runs entries;
    enum raft_entries_from from;
    enum raft_entry_kind kind;               /* not FROM_MESSAGE */
    struct raft_configuration configuration; /* not FROM_MESSAGE, and CONFIGURATION */
    struct raft_mark mark;
};

enum raft_refusal {
    RAFT_NOT_LEADER = 1,  /* raft_status says who is, if known */
    RAFT_BUSY = 2,        /* over a limit, or leadership is being handed over: try again later */
    RAFT_NOT_ALLOWED = 3, /* a change: another is under way, or this step is not allowed */
};

enum raft_result_kind {
    RAFT_ACCEPTED,         /* the proposed entries are first … first + count - 1 */
    RAFT_PROPOSAL_REFUSED, /* none of them is in the log */
    RAFT_READ_READY,       /* reads of this round are linearizable once `index` is applied */
    RAFT_READ_REFUSED,
    RAFT_SEND_SNAPSHOT, /* this peer needs entries that are gone: send it one, then SNAPSHOT_SENT */
    RAFT_ROLLED_BACK,   /* this node, or another, forgot entries: see ROLLED BACK NODES */
    RAFT_DIVERGED,      /* this node, or another, has another history: see DIVERGED NODES */
};

struct raft_result {
    enum raft_result_kind kind;
    union {
        struct {
            raft_index first;
            raft_term term;
            uint32_t count;
        } accepted;
        struct {
            enum raft_refusal why;
        } refused;
        struct {
            uint64_t token;
            raft_index index;
        } read_ready;
        struct {
            uint64_t token;
            enum raft_refusal why;
        } read_refused;
        struct {
            raft_node_id to;
        } send_snapshot;
        struct {
            raft_node_id node;
            raft_index floor; /* it acknowledged entries up to here; 0: not known yet */
            raft_index has;   /* its log may agree with the leader's up to here */
        } rolled_back;
        struct {
            raft_node_id node, other; /* who has committed it, and who has something else */
            raft_index index;
            raft_term term, other_term; /* both 0: the log of `other` ended before `index` */
        } diverged;
    };
};

#define RAFT_SENDS_MAX   (RAFT_PEERS_MAX * (RAFT_APPENDS_PER_STEP + 1u) + RAFT_READ_ROUNDS_MAX)
#define RAFT_RESULTS_MAX (2 * RAFT_READ_ROUNDS_MAX + RAFT_PEERS_MAX + 3u)

struct raft_output {
    struct raft_persist persist;
    struct {
        uint32_t count;
        struct raft_message at[RAFT_SENDS_MAX];
    } sends;
    struct {
        raft_index first; /* nothing when first is above last */
        raft_index last;
    } apply;
    struct {
        uint32_t count;
        struct raft_result at[RAFT_RESULTS_MAX];
    } results;
    uint64_t deadline_ms;
    /* The received message cannot come from a node that follows the rules: nothing was done. */
    bool impossible;
};

/* Handles any message in any state. Writes all of `ret_output`, except array elements beyond the
 * counts. */
void raft_step(struct raft *raft, const struct raft_event *event, struct raft_output *ret_output);

/* --- looking in ------------------------------------------------------------------------------- */

enum raft_role { RAFT_FOLLOWER, RAFT_PRE_CANDIDATE, RAFT_CANDIDATE, RAFT_LEADER };

struct raft_status {
    enum raft_role role;
    raft_term term, durable_term;
    bool leader_known;
    raft_node_id leader;
    raft_index commit, last, durable;
    bool recovering;  /* see RECOVERING NODES */
    bool rolled_back; /* it is recovering for this reason: see ROLLED BACK NODES */
    bool emptied;     /* It is recovering because it started without a log. */
    struct raft_floor floor;
    bool damaged;         /* see DAMAGED NODES */
    bool diverged;        /* see DIVERGED NODES */
    bool settled;         /* leader, and an entry of its term is committed */
    bool log_nearly_full; /* over half of RAFT_TERM_RUNS_MAX or of RAFT_CONFIGURATIONS_MAX: take a
                             snapshot soon, since a full log refuses entries */
    bool log_full;        /* no leader can begin another term with this log */
};
struct raft_status raft_status(const struct raft *raft);

/* What a leader knows of a peer. False if this node does not lead, or does not know the peer. */
struct raft_peer_status {
    raft_index match;
    raft_term match_term; /* 0 when the log does not hold it any more */
    bool reachable;       /* it answered within an election timeout */
    uint64_t alive_ms;    /* it was alive at this time or later, because it answered a message sent
                             then. (The answer may arrive long after its sender died.) */
    bool recovering;      /* what it acknowledges does not count yet: see RECOVERING NODES */
    bool diverged;        /* This leader has reported it: see DIVERGED NODES. */
};
bool raft_peer_status(const struct raft *raft, raft_node_id peer, struct raft_peer_status *ret);

/* The configuration in effect: the last in the log, committed or not. */
const struct raft_configuration *raft_configuration(const struct raft *raft);
/* All different nodes of a configuration; returns how many. */
uint32_t raft_configuration_nodes(const struct raft_configuration *configuration,
                                  raft_node_id ret_nodes[RAFT_PEERS_MAX]);

/* The term of an entry that the log holds (or of the one before its first). */
raft_term raft_entry_term(const struct raft *raft, raft_index index);

/* Asserts every invariant (state.h says them). Tests call it after each step. */
void raft_check(const struct raft *raft);

#endif
