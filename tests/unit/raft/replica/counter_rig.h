/* Three replicas of a counter. Each test of the suite replica_counter begins after they have added
 * the amounts from 1 to 20. */
#ifndef ROLLCALL_TESTS_REPLICA_COUNTER_RIG_H
#define ROLLCALL_TESTS_REPLICA_COUNTER_RIG_H

#include "raft/replica/turn.h"
#include "raft/redis/snapshots.h"
#include "raft/wire/peer.h"
#include "tests/unit/raft/replica/counter.h"
#include "tests/unit/raft/redis/fake_store.h"
#include "tests/unit/raft/wal/fake_disk.h"

#define NODES    3u
#define ERASE_MS 8000u

struct counter_node {
    struct network network;
    uint64_t id;
    struct fake_disk disk;
    struct fake_runner runner;
    struct fake_store store;
    struct snapshots *snapshots;
    struct replica *replica; /* nullptr while the node is down */
    uint64_t loaded_index;
    uint32_t installed, differences, lost, log_renewals;
    uint8_t inbox[1u << 18]; /* the sender's id and the frame, for each frame */
    size_t inbox_bytes;
};

extern struct counter_trio {
    struct counter_node nodes[NODES];
    uint64_t clock_ms, answer;
    uint32_t scrub_bytes_per_s; /* of nodes that start from now on */
    enum call_reason refusal;
    uint32_t raised, unknowns_left, reads_elsewhere[NODES];
    /* The first FORWARDs and refusals since `kept_count` was 0. */
    struct kept {
        raft_node_id from, to;
        uint16_t kind;
        size_t len;
        uint8_t payload[100];
    } kept[64];
    size_t kept_count;
    /* This account reads 100 times a second at this node. */
    const char *reading;
    uint32_t reading_at;
} trio;

void counter_start(struct counter_node *node);
void counter_stop(struct counter_node *node);
void counter_turn(struct counter_node *node);
void counter_run(uint64_t ms);
/* Adds the amount, which is also the request's id. Returns the answer, or 0 if it is refused. */
uint64_t counter_add(struct counter_node *node, uint8_t amount);
void counter_add_range(uint8_t first, uint8_t last);
/* Delivers the kept frames of a kind again, newest first. */
void counter_repeat(uint16_t kind);

#endif
