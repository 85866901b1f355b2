/*
 * The driver: one replica of a state machine. It gathers the events of a turn of the loop, steps
 * the core, and carries out its output: log entries to the WAL, messages to other nodes, committed
 * entries to the state, answers to clients. It knows no libuv, sockets or clock: these come through
 * its options, so that a simulator runs the same code.
 *
 * In a turn, replica_write, replica_read and replica_receive gather, and replica_turn does the
 * rest. At most one flush of the disk is under way, however many requests wait: this gives group
 * commit.
 *
 * Any replica accepts a write. The write waits here, under its request id, until an entry with this
 * id is applied here. Meanwhile it is proposed, or sent to the leader, and again whenever the
 * leader changes. It happens once, because the state remembers the answers of recent ids. For a
 * read, the replica asks the leader for an index, and answers when that is applied here
 * (ReadIndex).
 *
 * A struct replica_client identifies the client: an opaque cookie, handed back in the hooks.
 */
#ifndef ROLLCALL_REPLICA_REPLICA_H
#define ROLLCALL_REPLICA_REPLICA_H

#include "raft/base/frame.h"
#include "raft/map/fsm.h"
#include "raft/replica/network.h"
#include "raft/wal/wal.h"
#include "raft/wire/members.h"
#include "raft/wire/reason.h"

/* How many writes may wait for their entry, and reads for their index; and the writes' bytes.
 * Writes forwarded by other nodes are counted separately, with the same limits. */
#define REPLICA_WAITING_MAX       (1u << 16)
#define REPLICA_WAITING_BYTES_MAX (16u << 20)
/* How long they wait for a leader, or for a majority. */
#define REPLICA_WAIT_MS 4000u

struct replica;

struct replica_client {
    uint64_t connection;
    uint64_t call;
};

/* The state as of its last entry: its term, and the members then. */
struct replica_state {
    struct fsm *fsm;
    raft_term term;
    struct members members; /* of no cluster, if none was founded by then */
    bool restored;          /* from a backup: the new log begins after this state */
};

/* All are called from within replica_turn or a replica_… call, on the loop. */
struct replica_hooks {
    uint64_t (*now_ms)(void *context);  /* monotonic */
    uint64_t (*wall_ms)(void *context); /* since 1970, for the entries */
    void (*written)(void *context, struct replica_client client, uint64_t index,
                    struct bytes answer);
    /* The state has applied this entry. `request` is nullptr if it has no command. May be nullptr.
     */
    void (*applied)(void *context, uint64_t index, const struct fsm_request *request,
                    struct bytes answer);
    /* Another node has counted these reads with replica_count_read. May be nullptr. */
    void (*read_elsewhere)(void *context, struct bytes account, uint32_t count);
    /* Certainly not executed. */
    void (*refused)(void *context, struct replica_client client, enum call_reason reason);
    /* A write that may have been executed, or may still be. */
    void (*unknown)(void *context, struct replica_client client);
    /* The state is as fresh as the read asked for: read it now, with replica_fsm. */
    void (*readable)(void *context, struct replica_client client);
    /* Returns false only if this command cannot change the answer to that read, in the state as it
     * is now (reads.h). May be nullptr: then every command may. */
    bool (*concerns)(void *context, struct replica_client client, struct bytes command);
    /* Save this version; then replica_saved. The hook drops the version. */
    void (*save)(void *context, struct fsm_version take_version, raft_term term,
                 const struct members *members);
    /* Called once, when a leader is known and all it had committed by then is applied here. */
    void (*ready)(void *context);
    /* The result of replica_change: a struct change_response, encoded. */
    void (*changed)(void *context, struct replica_client client, struct bytes response);
    /* The other nodes, or their addresses, changed: see replica_known_members. May be nullptr. */
    void (*members)(void *context);
    /* An event for the log. */
    void (*log_event)(void *context, const char *fact, const char *text);
    /* The process must end now: storage failed. */
    void (*failed)(void *context, const char *what, int error);
};

#define REPLICA_SCRUB_INTERVAL_MS (6u * 3600 * 1000)

struct replica_options {
    uint64_t node;
    const char *cluster;
    /* The members that found a cluster, including this node; 0: this node alone. Ignored if the
     * directory knows its cluster, because then it knows the members, too. */
    uint32_t members;
    raft_node_id member[RAFT_PEERS_MAX];
    const char *address[RAFT_PEERS_MAX]; /* of each, kept by the caller; nullptr: not known */
    uint32_t election_ms, heartbeat_ms;  /* see raft_options */
    uint64_t snapshot_entries;           /* log entries between snapshots */
    uint64_t snapshot_bytes;             /* and at most so many bytes of them; 0: no such limit */
    uint64_t erase_ms;                   /* the period of snapshot/renewal.h; 0: no renewals */
    uint64_t random;                     /* for timeouts, and as generation of a new log */
    struct raft_cluster_id drawn;        /* id for a new cluster; zeros: made from `random` */
    uint32_t segment_bytes;              /* WAL_SEGMENT_BYTES */
    uint32_t scrub_bytes_per_s;          /* how much of the log is read to find damage; 0: none */
    uint32_t scrub_interval_ms; /* from the beginning of one pass over the log to the next */
    /* Flush on the calling thread as long as flushes are quick and frequent, not only for a single
     * write. A leader with peers never does. */
    bool flush_here_while_quick;
    uint64_t certificate_ends_s; /* of this node, since 1970; 0: it has none */
    uint32_t piece_bytes; /* size of a piece of a snapshot for another node; 0: the maximum */
    uint32_t turn_work;   /* what entries may do in one turn (base/work.h); 0: the default */
    struct disk *disk;
    struct runner *runner;
    struct network *network; /* nullptr for a single node */
    const struct replica_hooks *hooks;
    void *context;
    /* A clock for measurements only, also called off the loop. nullptr: all durations are 0. */
    uint64_t (*measure_ns)(void);
};

/*
 * Opens the log. Returns the result of wal_open, and always fills in `ret_recovered`. Then load the
 * snapshot and call replica_start, before anything else.
 */
[[nodiscard]] int replica_open(const struct replica_options *options, struct replica **ret_replica,
                               struct wal_recovered *ret_recovered);
/* The cluster and members that the directory knows; zeros for a new node of a cluster. */
struct record_identity replica_identity(const struct replica *replica);
/* Whenever this node leads, it writes these addresses into the log. The list is borrowed for good.
 */
void replica_move(struct replica *replica, const struct members *moved);
/* The replica sends nothing from now on; options.network is no longer valid. */
void replica_close_network(struct replica *replica);
/* options.members were ignored, because the directory knows other members. */
bool replica_members_ignored(const struct replica *replica);
/* It knows no other member, so replica_start needs a state that reaches the log. */
bool replica_is_alone(const struct replica *replica);
/* Before replica_start, if the directory knows no cluster: the loaded snapshot is of this one. */
void replica_identify(struct replica *replica, struct raft_cluster_id cluster);

/* Call before replica_start on an empty directory, to join a cluster: the members as of the entry
 * `index`, including this node, as one of them sent them. */
void replica_join(struct replica *replica, const struct members *members, raft_index index);

void replica_close(struct replica *replica); /* not while replica_busy; nullptr is fine */

/*
 * Takes the state from the snapshot (or a new one, of index 0), and starts to take part. If it
 * cannot, `ret_text` says why, for people, and the caller keeps the state.
 * -ESTALE: there is no other node, and the log begins after the state, ends before it, or has
 * another history. With other nodes this is no error: the replica fetches the state from one of
 * them, or begins the log again after the state.
 */
[[nodiscard]] int replica_start(struct replica *replica, const struct replica_state *take_state,
                                char *ret_text, size_t text_bytes);

/* Asks for a write: ends in `written`, `refused` or `unknown`. The command is borrowed. */
void replica_write(struct replica *replica, struct replica_client client,
                   const struct request_id *request, struct bytes command);

/*
 * Asks to read: ends in `readable` or `refused`. A `stale` read does not ask the leader. Each waits
 * until entry `min_index` is applied here (0: does not wait), and may be refused as CALL_BEHIND.
 */
void replica_read(struct replica *replica, struct replica_client client, bool stale,
                  uint64_t min_index);
/* Counts a read of this account (struct fsm_cost), for whose sake costly writes of others wait. */
void replica_count_read(struct replica *replica, struct bytes account);
/*
 * A membership command, or the question for the members (wire/change.h); its text is borrowed. Ends
 * in `changed`, within REPLICA_WAIT_MS.
 */
struct change;
void replica_change(struct replica *replica, struct replica_client client,
                    const struct change *change);

/*
 * Drops the read of this client, or those of all clients of this connection, without calling a
 * hook. Do not call it from within a hook.
 */
void replica_forget_read(struct replica *replica, struct replica_client client);
void replica_forget_reads(struct replica *replica, uint64_t connection);

/*
 * A frame came from another node (not a HELLO). On an error nothing was done. -EBADMSG: the frame
 * is invalid; do not trust its sender any more. -EAGAIN: there is no room until the current flush
 * is done, or the sender has had its share of this turn: hand it in again after the next turn.
 */
[[nodiscard]] int replica_receive(struct replica *replica, raft_node_id from, struct frame frame);
/* The newest format of entries that a peer can read (see its greeting). Before replica_peer_up. */
void replica_peer_reads(struct replica *replica, raft_node_id peer, uint32_t format);
/* A connection to another node was made; was lost. */
void replica_peer_up(struct replica *replica, raft_node_id peer);
void replica_peer_lost(struct replica *replica, raft_node_id peer);
/* When this node's certificate expires: others learn it when they next connect. */
void replica_certify(struct replica *replica, uint64_t certificate_ends_s);

void replica_turn(struct replica *replica);

/* The latest time for the next turn, on the monotonic clock. */
uint64_t replica_deadline_ms(const struct replica *replica);

/* Asks for a snapshot, in any format of the cluster. It begins when no other is being saved. */
void replica_want_snapshot(struct replica *replica);
/* The store lost its data, or may have while it was down: a save is due (see saves.h). */
void replica_store_lost(struct replica *replica);
/* The save that hooks.save began has ended. `durable`: the state at `index` survives a crash. */
void replica_saved(struct replica *replica, bool durable, uint64_t index);

/* Returns an entry such that the store must rewrite its files without older rows, or 0. It stays
 * the same until replica_store_renewed reports that this is done. */
uint64_t replica_store_to_renew(const struct replica *replica);
void replica_store_renewed(struct replica *replica);

struct replica_erasure {
    bool pending;        /* Files may still hold what was erased, */
    uint64_t overdue_ms; /* and have for so much longer than options.erase_ms. */
};
struct replica_erasure replica_erasure(const struct replica *replica);

/* Takes no more writes and reads, but still answers those that wait; hands over leadership if
 * another node can take it. If the next start would replay much, the next turn begins a save. */
void replica_stop(struct replica *replica);
/* Returns true while a save is under way that is probably quicker than a replay of its entries. It
 * is safe to stop without it, because the log has those entries. */
bool replica_awaits_save(const struct replica *replica);
/* Something still waits for the disk or for an answer, or leadership is not handed over yet. */
bool replica_busy(const struct replica *replica);

/* The state. May change from one turn to the next, when another node's snapshot is installed. */
struct fsm *replica_fsm(struct replica *replica);

/* Why the leader changed, as far as this node knows. The numbers are on the wire. */
enum leader_change {
    LEADER_START, /* It is the first leader that this process knows. */
    LEADER_LOST,  /* The previous one announced no handover. */
    LEADER_REQUESTED,
    LEADER_STOPPING,
    LEADER_DRAINED,
    LEADER_DISK_FULL,
    LEADER_DISK_STALLED,
    LEADER_CHANGES
};
const char *replica_leader_change_text(enum leader_change reason);

struct replica_status {
    struct raft_status raft;
    bool ready;    /* now: see hooks.ready */
    bool draining; /* drained: wire/change.h, DRAIN */
    uint64_t applied;
    uint64_t snapshot_index; /* of the last durable snapshot */
    bool snapshot_wanted;    /* one is due and not yet saved */
    bool wal_full;
    bool wal_stalled, stuck;          /* see fitness.h */
    enum leader_change leader_change; /* the last */
    uint32_t damaged_entries;         /* of the log, not repaired yet */
    bool log_has_gap;                 /* The next start would end the log at damage. */
    bool state_gone;                  /* no member has the state that the logs build on */
    bool majority_empty;              /* The cluster waits for an operator (recovery/rejoin.h). */
    uint64_t wal_bytes;
    /* Waiting requests of clients here: writes and their bytes, and reads. `forwarded`: writes from
     * other nodes that are not in the log yet. */
    uint32_t waiting;
    uint64_t waiting_bytes;
    uint32_t waiting_reads;
    uint32_t forwarded;
};
struct replica_status replica_status(const struct replica *replica);
/* Returns true if committed entries are being applied, and take more than one turn. */
bool replica_is_applying(const struct replica *replica);

/* Since the process began. */
struct replica_measures {
    struct wal_measures wal;
    struct histogram commit; /* from the arrival of a client's write until it is applied here */
    struct histogram apply;  /* of a batch of committed entries */
    uint64_t elections;      /* in which this node stood */
    uint64_t leader_changes; /* terms whose leader it has known */
    uint64_t leader_changes_by[LEADER_CHANGES];
    uint64_t scrubbed_bytes;
    uint64_t rolled_back;    /* how often a rolled back node was detected, this or another */
    uint64_t diverged;       /* how often two nodes with different histories were detected */
    uint64_t state_diverged; /* other nodes whose state was found to differ at an equal index */
    uint64_t damage;         /* damaged places found by scrubbing */
    uint64_t repaired;       /* places repaired on disk, and entries fetched from others */
};
struct replica_measures replica_measures(const struct replica *replica);

/* The newest list in the log, committed or not; of no cluster before one is founded. */
const struct members *replica_members(const struct replica *replica);
/* The newest list known here, perhaps from another node, and its entry (unless nullptr). Use it for
 * addresses, not for votes. */
const struct members *replica_known_members(const struct replica *replica, raft_index *ret_index);
/*
 * The newest list known to be committed, and its entry (unless nullptr). Nodes that it removed are
 * removed for good; a newer list may still be undone.
 */
const struct members *replica_committed_members(const struct replica *replica,
                                                raft_index *ret_index);
/*
 * For people: the state of a member (enum change_state), 0 if this node does not know it (only the
 * leader knows how far a learner is); and the version that it runs, empty if unknown.
 */
uint8_t replica_member_state(const struct replica *replica, raft_node_id id);
/* Returns true if a majority of the voters came back empty, and so did this member. */
bool replica_member_is_empty(const struct replica *replica, raft_node_id id);
/* A node asks to join under this id, so it has no log. */
void replica_member_joins(struct replica *replica, raft_node_id id);
const char *replica_member_version(const struct replica *replica, raft_node_id id);
/* How many voting nodes may fail before the others are not a majority any more. */
uint32_t replica_spare(const struct replica *replica);
/* The members as of an applied entry: they belong to the state of that index. */
const struct members *replica_members_at(const struct replica *replica, raft_index index);

/* The core, to look into: raft_status, raft_peer_status, raft_configuration. */
const struct raft *replica_raft(const struct replica *replica);

#endif
