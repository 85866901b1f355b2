/*
 * What the sections of the driver share: the log, the state, the core to look into, the other
 * nodes.
 *
 * A section is a file with data of its own: writes that wait, reads that wait, snapshots for other
 * nodes, … Each is handed this to read, and its own struct to change. So nobody but the turn
 * (replica.c) moves `applied` or steps the core: what a section wants the core to know it gives
 * when it is asked, by its x_next function. For raft/replica only.
 */
#ifndef ROLLCALL_REPLICA_DRIVER_H
#define ROLLCALL_REPLICA_DRIVER_H

#include "raft/replica/entries.h"
#include "raft/replica/replica.h"
#include "raft/wire/peer.h"

/* How often what waits is looked through: for a leader, an answer, a piece of a snapshot. */
#define TICK_MS 100u

/* The largest frame that is made for another node. */
#define DRIVER_FRAME_BYTES                                                    \
    (PEER_CHUNK_FRAME_BYTES > PEER_MESSAGE_BYTES_MAX ? PEER_CHUNK_FRAME_BYTES \
                                                     : PEER_MESSAGE_BYTES_MAX)

struct driver {
    struct replica_options options;
    const struct raft *raft; /* to look into; the turn steps it */
    struct wal *wal;
    struct fsm *fsm; /* nullptr before replica_start */
    struct entries *entries;
    struct membership *membership;
    struct flush *flush;
    struct replica_measures *measures;
    uint64_t applied, committed;
    uint64_t log_start;   /* the entry before the log's first */
    uint64_t turns;       /* counts them, from 1 */
    uint64_t stepped_ms;  /* the time of the core's last step */
    uint64_t applying_ns; /* when the batch that is being applied began */
    bool is_spent;        /* The last batch ran out of work before or within entry `applied` + 1. */
    bool stopping;
    uint8_t *frame;   /* DRIVER_FRAME_BYTES: what is being sent, whole */
    uint8_t *scratch; /* RAFT_APPEND_BYTES_MAX: what goes into it, while it is gathered */
};

uint64_t driver_now_ms(const struct driver *driver);
/* By the clock to measure by. */
uint64_t driver_measure_ns(const struct driver *driver);
/* There is no other node. */
bool driver_alone(const struct driver *driver);
/* A leader that another voter could follow: one that stops hands over first. */
bool driver_has_heirs(const struct driver *driver);
/* The index under which sections keep what they know of this other node; RAFT_PEERS_MAX: it is
 * none.
 */
uint32_t driver_peer(const struct driver *driver, raft_node_id id);
/* The state does not reach the log: it is to come from another node. */
bool driver_lacks_state(const struct driver *driver);

/* Bytes of records that entries from outside may take of the log. */
size_t driver_room(const struct driver *driver);
/* Entries up to here are not needed in memory: applied, and to be read from disk. */
raft_index driver_spent(const struct driver *driver);
/* Makes room in memory for so many entries of together so many bytes, by forgetting old ones; more
 * than that, so that entries of the core itself always fit. */
bool driver_make_room(const struct driver *driver, uint32_t count, size_t bytes);
/* For those, and for what room was made for before. */
bool driver_make_own_room(const struct driver *driver, uint32_t count, size_t bytes);
/* Not of the cluster that this node knows. */
bool driver_is_foreign(const struct driver *driver, const struct members *members);
/* An entry that may be taken from another node: one that cannot be read would end the process when
 * it is applied, at this start and at each to come. */
bool driver_can_read(const struct driver *driver, enum raft_entry_kind kind, struct bytes payload);

/* A control message to another node, at once and as best the network can. */
void driver_send(const struct driver *driver, raft_node_id to, const struct peer_control *control);
/* Something that an operator wants to know. */
[[gnu::format(printf, 3, 4)]] void driver_log(const struct driver *driver, const char *event,
                                              const char *format, ...);
/* Storage failed: the process ends. */
void driver_fail(const struct driver *driver, const char *what, int error);

#endif
