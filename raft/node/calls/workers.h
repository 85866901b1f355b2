/*
 * The calls of workers (wire/call.h), any number of them open on each connection. Calls become
 * replica_write and replica_read, and what the hooks of the replica bring back becomes answers.
 *
 * This part knows no sockets and no event loop, so the simulator runs it too. workers_socket.h
 * carries its frames in a real node.
 */
#ifndef ROLLCALL_NODE_WORKERS_H
#define ROLLCALL_NODE_WORKERS_H

#include "raft/node/doctor.h"
#include "raft/node/replica_users.h"
#include "raft/wire/call.h"

/* As many as rollcall-app has workers at most, and some for rollcallctl. */
#define WORKERS_MAX 80u
/* More than a worker has requests, so that only the limits of a directory refuse those. */
#define WORKERS_CALLS_MAX 5120u
/* A connection may also have so many seats and FOLLOWs that wait: two for each of its watchers. */
#define WORKERS_WAITS_MAX 40000u

/* What a directory other than `default` may have under way at this node. A scan is a count, or a
 * list without a limit, that takes more than one step. */
#define WORKERS_REQUESTS_MAX 64u
#define WORKERS_LOGINS_MAX   64u /* Lookups at login do not count as requests. */
#define WORKERS_STREAMS_MAX  64u
#define WORKERS_SCANS_MAX    4u

/* All queries of a turn together stop once they have done FAIR_TURN_WORK, or sent this. */
#define WORKERS_TURN_BYTES (512u << 10)

/* After so long without a leader, a node no longer accepts replicated tokens by its own state. */
#define WORKERS_LEADERLESS_MS 10000u

struct workers;
struct worker_connection;

struct workers_options {
    struct replica *replica;
    uint64_t node;
    struct request_id random; /* The ids of the node's own entries count up from this. */
    const char *cluster;
    const char *address; /* of this node, for /cluster; may be empty */
    /* Whether a connection to a node stands; of this one, whether others can call it. */
    bool (*connected)(void *context, raft_node_id id);
    /* The state of snapshots, for STATUS. */
    enum call_snapshot (*snapshot_state)(void *context);
    /* All of this node, for METRICS: at most CALL_METRICS_BYTES_MAX. */
    void (*put_metrics)(void *context, struct writer *out);
    /* For the doctor, which never examines if this is nullptr. */
    struct doctor_host (*host_facts)(void *context);
    uint32_t doctor_interval_ms, doctor_ignored;
    /*
     * A trial is a restored copy that runs beside the real cluster, and must not act in its place.
     * Its sender gets no events, no run of a source begins, and no node is added. The replicated
     * state does not know of this, so a trial's backup restores like any other.
     */
    bool is_trial;
    void *context;
};

/* nullptr: no memory. */
struct workers *workers_new(const struct workers_options *options);

/* Takes one answer, whose frame has at most `bytes_max`. It must not call back. */
typedef void workers_sink(void *context, const struct call *call, size_t bytes_max);
/* Returns nullptr if there are WORKERS_MAX connections, or there is no memory. */
struct worker_connection *workers_connect(struct workers *workers, workers_sink *sink,
                                          void *context);
/* Takes a call; the frame is borrowed. Returns false if the connection must end, because the worker
 * broke the protocol or there is no memory. */
[[nodiscard]] bool workers_receive(struct worker_connection *connection, struct frame frame);
/* Ends a connection with its open calls. It must not be called from a hook of the replica. */
void workers_disconnect(struct worker_connection *connection);

/* The replica's hooks for clients that came from here. */
void workers_written(struct workers *workers, struct replica_client client, uint64_t index,
                     struct bytes answer);
void workers_refused(struct workers *workers, struct replica_client client,
                     enum call_reason reason);
void workers_unknown(struct workers *workers, struct replica_client client);
void workers_readable(struct workers *workers, struct replica_client client);
bool workers_concerns(struct workers *workers, struct replica_client client, struct bytes command);
void workers_changed(struct workers *workers, struct replica_client client, struct bytes response);
void workers_read_elsewhere(struct workers *workers, struct bytes account, uint32_t count);

/* Tells the workers not to wait for this node's next start: a REFUSED that belongs to no call. */
void workers_announce_removal(struct workers *workers);

/* The replica's hook for every applied entry. */
void workers_applied(struct workers *workers, const struct fsm_request *request);

/* Since the process began. */
struct workers_measures {
    uint64_t denied, limited;
    uint64_t lost;           /* how often a reader was told that events have expired */
    struct workers_backlog { /* of all endpoints of webhooks */
        uint64_t endpoints, paused, paused_by_restore, failing, failing_syncs, waiting, oldest_ms;
    } backlog;
};
struct workers_measures workers_measures(const struct workers *workers);

/* Runs the queries that are due: once, at the end of each turn. Returns after how many milliseconds
 * it needs another turn, or UINT64_MAX. */
uint64_t workers_turn(struct workers *workers);
/* Workers, and rollcallctl, that are connected. */
uint32_t workers_connected(const struct workers *workers);
/* Returns true if the sender of webhooks has been heard lately. */
bool workers_sender_is_up(const struct workers *workers);
/* Returns true if the doctor's latest finding of this kind is a problem. */
bool workers_has_problem(const struct workers *workers, enum doctor_kind kind);
/* Counts the claims of domains that await a lookup by the sender. */
uint64_t workers_count_queued_domains(const struct state_view *view);
/* Returns true if no call is open, apart from those that wait for changes. */
bool workers_idle(const struct workers *workers);

/* All connections must have ended. */
void workers_free(struct workers *workers);

#endif
