/*
 * What this node tells Prometheus: its part in consensus, its log, its snapshots, what waits, and
 * the process. Everything is counted where it happens (replica_measures, wal_measures) and only
 * written here, when somebody asks. docs/operate/monitoring.md says what to watch.
 */
#ifndef ROLLCALL_NODE_METRICS_H
#define ROLLCALL_NODE_METRICS_H

#include "raft/node/peers/peers.h"
#include "raft/node/calls/workers.h"

/* Snapshots to Redis since the process began. */
struct metrics_saves {
    struct histogram duration; /* of those that ended well */
    uint64_t failures;
    uint64_t last_wall_ms; /* 0: none yet */
};

/* A save has ended, after so long. */
void metrics_saved(struct metrics_saves *saves, bool durable, uint64_t took_ms, uint64_t wall_ms);

struct metrics_source {
    struct replica *replica; /* started */
    uint64_t node;
    const char *cluster;
    uint32_t workers; /* connected */
    struct workers_measures calls;
    bool redis_up, sender_up;
    enum call_snapshot snapshot_state;
    const struct metrics_saves *saves;
    uint64_t started_wall_ms;
    const char *dir;             /* of the log, whose disk is looked at; nullptr: not */
    struct peers_measures peers; /* zeros when alone */
    uint64_t tls_end_s;          /* see tls_keys_end_s; 0: no TLS between nodes */
    bool tls_refused;            /* at the last reload */
    struct peers *links;         /* nullptr when alone */
    uint32_t backup_interval_s;  /* 0: scheduled backups are off */
    uint64_t backed_up_s;        /* when the last one succeeded; 0: never */
    uint64_t uncopied_since_s;   /* since when backups wait for their copy; 0: none waits */
    bool backups_off;            /* The doctor has the problem of that name. */
};

/* Less than CALL_METRICS_BYTES_MAX, whatever there is to say. */
void metrics_put(struct writer *out, const struct metrics_source *source);

#endif
