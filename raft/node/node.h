/* struct node: the process, for main.c, stop.c and boot*.c. */
#ifndef ROLLCALL_NODE_NODE_H
#define ROLLCALL_NODE_NODE_H

#include "raft/directory/admin/query.h"
#include "raft/legacy/legacy.h"
#include "raft/node/background_thread.h"
#include "raft/node/config.h"
#include "raft/node/peers/join.h"
#include "raft/node/metrics.h"
#include "raft/node/peers/peers.h"
#include "raft/node/redis.h"
#include "raft/node/runner_threads.h"
#include "raft/node/calls/workers_socket.h"
#include "raft/node/replica_users.h"
#include "raft/redis/snapshots.h"
#include "raft/sys/signals.h"
#include "raft/wal/disk_posix.h"

enum node_phase { NODE_LOADING, NODE_RUNNING, NODE_STOPPING };

/* What this process has done about the record of a lone node: boot_served.c. */
enum node_record { NODE_RECORD_UNTOUCHED, NODE_RECORD_WRITTEN, NODE_RECORD_REMOVED };

/* A first start from a backup: boot_restore.c. */
struct restore {
    struct fsm *fsm; /* what the file holds; nullptr: there is none, or Redis holds it too */
    bool held;       /* Redis holds it. The log begins when a save of it has counted. */
    struct fsm_status status; /* of that state */
    uint64_t users;
    raft_term term;
};

struct node {
    struct config config;
    char members[4096];   /* the list of the file "members" */
    char join_from[4096]; /* of the file "join" */
    bool members_kept;    /* the newest list was written, or tried to be */
    uint32_t members_crc; /* of the members that were last logged */
    struct members moved; /* the new addresses while the cluster moves; else it is empty */
    enum node_record record;
    enum node_phase phase;
    uint64_t started_ms;
    uint64_t awaits_since_ms; /* when the wait for Redis began; 0 before the first turn */
    uint64_t started_wall_ms;
    int64_t clock_offset_ms; /* machine_clock_jump */
    uint64_t stop_ms;
    int exit_code;
    uv_loop_t loop;
    uv_prepare_t prepare;
    uv_check_t check;
    uv_timer_t timer;
    uint64_t timer_ms;                /* when it fires; 0: not set */
    uint64_t alive_every_ms;          /* the service manager is told so often; 0: nobody watches */
    uint64_t alive_ms;                /* when it was told last */
    uv_signal_t signals[SIGNALS_MAX]; /* by number; those without data are not handled */
    struct disk_posix disk;
    struct runner_threads runner;
    struct background_thread loader; /* helps to load a snapshot or a backup */
    struct redis *redis;
    struct snapshots *snapshots;
    struct replica *replica;
    struct workers *workers;
    struct workers_socket socket;
    struct peers_security security;
    raft_term leader_term; /* the last whose leader was logged */
    bool tls_refused;      /* what the last reload found was no good */
    struct peers *peers;   /* nullptr: others cannot call it */
    struct join *join;     /* nullptr unless this start began with --join */
    bool joining;          /* It waits for a cluster to take it; then it goes on with: */
    int (*start_rest)(struct node *node);
    struct wal_recovered recovered;
    struct fsm *loading;
    struct restore restore;
    bool is_trial;
    bool load_asked;
    uint64_t load_ms;  /* when to ask again a Redis that refused */
    char refusal[300]; /* what was said last of a Redis that is waited for, or saves nothing */
    uint64_t saving_since_ms;
    struct metrics_saves saves;
    enum call_snapshot snapshot_state;
    bool redis_was_down;
    char redis_why[128]; /* what was said last of that */
    uint64_t poll_ms;    /* when to poll the snapshot again */
    uint64_t rewrite_ms; /* when to continue the rewrite of Redis' files */
    bool rewrite_failed; /* The last one failed, which was logged. */
};

/* --- stop.c */
/* A unit does not start it again. */
#define NODE_EXIT_REFUSED 3
#define NODE_EXIT_REMOVED 4
/* Begins to stop; this is to be its status. */
void node_stop(struct node *node, int status);
/* Returns the exit code of a start that failed with this error: 1 if a later start may succeed. */
int node_exit_code(int error);
/* Says why on stderr, and begins to stop, with the exit code of the error. That is -EBADMSG for
 * stored data that the node cannot use. */
[[gnu::format(printf, 3, 4)]] void node_fail_start(struct node *node, int error, const char *format,
                                                   ...);
/* While it stops, each turn: ends the loop when nothing waits any more. */
void node_stop_when_idle(struct node *node);

/* --- boot.c: log, Redis and state, put together */
[[nodiscard]] int boot_open(struct node *node); /* Redis, and what loads from it */
/* While Redis is away or refuses at start: go on without it if the log or the others allow, else
 * wait, and say so. */
void boot_without_redis(struct node *node);
/* The one for other nodes can never be used: the node ends. */
void boot_refuse_address(void *context, int error);
/* Called in each turn. It periodically checks that Redis still holds the snapshot. */
void boot_tick(struct node *node);
enum call_snapshot boot_snapshot_state(void *context);

/* --- boot_move.c */

/* Returns true if --moved asks for a move that this node has not seen completed. */
bool boot_move_begin(struct node *node);
/* Each turn: ends the move once the new addresses are committed. */
void boot_move_tick(struct node *node);

/* --- boot_members.c */

/* Takes the list of members from the directory, when it has one. */
[[nodiscard]] int boot_members_read(struct node *node);
/* Once the cluster is known: keeps the list. */
void boot_members_keep(struct node *node);
/* After the log was opened: says when the options are ignored. */
void boot_members_warn(struct node *node);
/* Another node says that this one was removed: it is written down, and the node ends. */
void boot_removed(void *context, raft_node_id by);
/* That was so at an earlier start, which is said. */
bool boot_was_removed(const struct node *node);

/* --- boot_served.c */

/* Before anything is created: returns true, and says why, if a lone node has lost its log. */
bool boot_has_lost_log(const struct node *node);
/* Each turn: keeps the record while the node is alone, and removes it while there are others. */
void boot_served_keep(struct node *node);

/* --- boot_peers.c */

/* None when nobody can call this node. */
[[nodiscard]] int boot_peers(struct node *node);
bool boot_peer_connected(void *context, raft_node_id id);
bool boot_is_to_join(const struct node *node);
/* A node without a log keeps --join in its directory, or takes it from there. */
[[nodiscard]] int boot_join_read(struct node *node);
/* Asks those of --join until they take it; then goes on with `start_rest`. */
[[nodiscard]] int boot_join(struct node *node, int (*start_rest)(struct node *node));

/* --- boot_tls.c */

/* Loads the certificates, if there are to be any. Not 0: what is wrong with them was said. */
[[nodiscard]] int boot_tls(struct node *node);
/* Loads them again, and says what came of it. */
void boot_tls_reload(struct node *node);

/* --- boot_machine.c */

void boot_judge_disk(const struct node *node);
/* Each turn. */
void boot_judge_clock(struct node *node);
/* With the latest time that the log has seen. */
void boot_compare_clock(uint64_t seen_ms);

/* --- boot_restore.c: in this order, unless there is nothing to restore */
[[nodiscard]] int boot_restore_find(struct node *node);     /* before the log is opened, or made */
[[nodiscard]] int boot_restore_validate(struct node *node); /* after it */
bool boot_restores(const struct node *node);
/* Redis holds nothing: saves the state there; ends in boot_restore_saved once it is durable. */
void boot_restore_save(struct node *node);
void boot_restore_saved(struct node *node);
/* Redis holds something, it is in `loading`: true when it is this very state. */
[[nodiscard]] bool boot_restore_is_held(struct node *node);
struct replica_state boot_restore_state(struct node *node);
[[nodiscard]] bool boot_restore_done(struct node *node); /* the log is durable; false: it stops */

#endif
