/*
 * The socket where workers call: wire/call.h over a unix stream socket, any number of calls open on
 * each connection. Calls become replica_write and replica_read; what the hooks of the replica bring
 * back becomes frames, gathered and sent once a turn.
 *
 * Bounded: WORKERS_MAX connections, WORKERS_CALLS_MAX open calls on each, and a worker that does
 * not read its answers is not read from. A worker that breaks the protocol loses its connection.
 */
#ifndef ROLLCALL_NODE_WORKERS_H
#define ROLLCALL_NODE_WORKERS_H

#include "raft/node/replica_users.h"
#include "raft/wire/call.h"

#include <uv.h>

/* As many as rollcall-app has workers at most, and some for rollcallctl. */
#define WORKERS_MAX 80u
/* More than a worker has requests, so that only the limits of a directory refuse those. */
#define WORKERS_CALLS_MAX 5120u
/* A connection may also have so many seats and FOLLOWs that wait: two for each of its watchers. */
#define WORKERS_WAITS_MAX 40000u

/* What a directory other than `default` may have under way at this node. A scan is a count, or a
 * list without a limit, that takes more than one step. */
#define WORKERS_REQUESTS_MAX 64u
#define WORKERS_STREAMS_MAX  64u
#define WORKERS_SCANS_MAX    4u
#define WORKERS_LARGE_MAX    1u /* writes whose body is over 64 KiB */
/* A read waits so long for a scan or a rest to end, which is less than a worker's deadline. */
#define WORKERS_WAIT_MS 2000u

/* All queries of a turn together stop once they have done so much work, or sent so many bytes. */
#define WORKERS_TURN_WORK  (256 * WORK_US)
#define WORKERS_TURN_BYTES (512u << 10)

/* After so long without a leader, a node no longer accepts replicated tokens by its own state. */
#define WORKERS_LEADERLESS_MS 10000u

struct workers;

struct workers_options {
    uv_loop_t *loop;
    struct replica *replica;
    uint64_t node;
    const char *cluster;
    const char *address; /* of this node, for /cluster; may be empty */
    /* Whether a connection to a node stands; of this one, whether others can call it. */
    bool (*connected)(void *context, raft_node_id id);
    /* The state of snapshots, for STATUS. */
    enum call_snapshot (*snapshot_state)(void *context);
    /* All of this node, for METRICS: at most CALL_METRICS_BYTES_MAX. */
    void (*put_metrics)(void *context, struct writer *out);
    void *context;
};

/* NULL: no memory. */
struct workers *workers_new(const struct workers_options *options);

/* Binds and listens; a stale socket file of a dead process is replaced. −errno. */
NODISCARD int workers_listen(struct workers *workers, const char *path);

/* The replica's hooks for clients that came from here. */
void workers_written(struct workers *workers, struct replica_client client, uint64_t index,
                     struct bytes answer);
void workers_refused(struct workers *workers, struct replica_client client,
                     enum call_reason reason);
void workers_unknown(struct workers *workers, struct replica_client client);
void workers_readable(struct workers *workers, struct replica_client client);
bool workers_concerns(struct workers *workers, struct replica_client client, struct bytes command);
void workers_changed(struct workers *workers, struct replica_client client, struct bytes response);

/* The replica's hook for every applied entry. */
void workers_applied(struct workers *workers, const struct fsm_request *request);

/* Since the process began. */
struct workers_measures {
    uint64_t denied, limited;
    uint64_t lost;           /* how often a reader was told that events have expired */
    struct workers_backlog { /* of all endpoints of webhooks */
        uint64_t endpoints, paused, failing, waiting, oldest_ms;
    } backlog;
};
struct workers_measures workers_measures(const struct workers *workers);

/* Runs the queries that are due, and sends what was gathered: once, at the end of each turn. */
void workers_flush(struct workers *workers);
/* Workers, and rollcallctl, that are connected. */
uint32_t workers_connected(const struct workers *workers);
/* Nothing waits to be sent, and no call is being read. */
bool workers_idle(const struct workers *workers);

/* Takes no more connections, and removes the socket's file. */
void workers_stop_listening(struct workers *workers);
/* Closes all; workers_free after the loop has ended. */
void workers_close(struct workers *workers);
void workers_free(struct workers *workers);

#endif
