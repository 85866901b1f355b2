/*
 * Putting log, Redis and state together: the snapshot is loaded, the replica starts from it and the
 * log, and from then on other nodes and workers may call. And saving, which is the same backwards.
 */
#include "raft/node/node.h"
#include "raft/sys/clock.h"
#include "raft/sys/log.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* How long a start waits for a Redis before other nodes are asked instead. */
#define REDIS_WAIT_MS 10000u

/* How often a Redis that refuses is asked again. */
#define REDIS_AGAIN_MS 200u

/* How often a first snapshot is tried that a restore cannot do without. */
#define SAVE_AGAIN_MS 1000u
/* A failed rewrite of Redis' files is tried again after this, or a tenth of --erase-s. */
#define REWRITE_AGAIN_MS 30000u

static void start_replica(struct node *node);

/* There are other members. */
static bool has_others(const struct node *node)
{
    return !replica_is_alone(node->replica);
}

/* What Redis says, or does not: once, and again when it is something else. */
static bool is_news(struct node *node, const char *text)
{
    if (strncmp(node->refusal, text, sizeof(node->refusal) - 1) == 0)
        return false;
    snprintf(node->refusal, sizeof(node->refusal), "%s", text);
    return true;
}

static void say_waiting(struct node *node, const char *event, const char *text)
{
    if (is_news(node, text))
        log_event(event, "socket=%s text=\"%s\"", node->config.redis.at, text);
}

static void on_saved(void *context, const struct snapshots_saved *saved)
{
    struct node *node = context;
    uint64_t ms = clock_ms() - node->saving_since_ms;
    metrics_saved(&node->saves, saved->durable, ms, clock_wall_ms());
    if (saved->durable) {
        node->snapshot_state = CALL_SNAPSHOT_OK;
        node->refusal[0] = '\0';
        log_event("snapshot_done",
                  "kind=%s index=%" PRIu64 " users=%" PRIu64 " answers=%" PRIu64 " bytes=%" PRIu64
                  " ms=%" PRIu64,
                  saved->full ? "full" : "incremental", saved->index, saved->rows[TABLE_USERS],
                  saved->rows[TABLE_ANSWERS] + saved->rows[TABLE_KEYS], saved->bytes, ms);
    } else {
        if (is_news(node, saved->text) &&
            (node->snapshot_state == CALL_SNAPSHOT_OK || redis_connected(node->redis)))
            log_event("snapshot_failed", "index=%" PRIu64 " ms=%" PRIu64 " text=\"%s\"",
                      saved->index, ms, saved->text);
        node->snapshot_state =
            redis_connected(node->redis) ? CALL_SNAPSHOT_NOT_DURABLE : CALL_SNAPSHOT_DOWN;
    }
    if (!boot_restores(node)) {
        replica_saved(node->replica, saved->durable, saved->index);
        return;
    }
    if (node->phase != NODE_LOADING)
        return;            /* asked to stop meanwhile */
    if (!saved->durable) { /* it may be set right, or come back: it was said, and is tried again */
        node->load_asked = false;
        node->load_ms = clock_ms() + SAVE_AGAIN_MS;
        return;
    }
    boot_restore_saved(node);
    start_replica(node);
}

static void refuse_address(struct node *node, const char *what, const char *address, int error)
{
    node_fail_start(node, error, "%s %s cannot be used: %s%s", what, address, uv_strerror(error),
                    error == -EADDRINUSE ? " (another process listens there)"
                    : error == -ENOTSOCK
                        ? " (another file has this name; the node does not replace it)"
                        : "");
}

void boot_refuse_address(void *context, int error)
{
    struct node *node = context;
    refuse_address(node, "the address for other nodes (--raft)", config_raft(&node->config), error);
}

/* From here on it takes part, and workers may call: they wait until a leader is known. */
static void start_replica(struct node *node)
{
    char text[512];
    struct replica_state state = {.fsm = node->loading};
    bool restored = boot_restores(node);
    if (restored) {
        state = boot_restore_state(node);
    } else if (fsm_status(node->loading).index > 0) {
        state.term = snapshots_loaded_term(node->snapshots);
        state.members = *snapshots_loaded_members(node->snapshots);
    }
    int error = replica_start(node->replica, &state, text, sizeof(text));
    if (error != 0) {
        node_fail_start(node, error, "%s", text);
        return;
    }
    node->loading = nullptr;
    node->phase = NODE_RUNNING;
    if (restored && !boot_restore_done(node))
        return;
    int result = node->peers != nullptr ? peers_start(node->peers) : 0;
    if (result != 0) {
        boot_refuse_address(node, result);
        return;
    }
    result = workers_socket_listen(&node->socket, node->config.socket);
    if (result != 0) {
        refuse_address(node, "the workers' socket", node->config.socket, result);
        return;
    }
    log_event("started", "node=%" PRIu64 " cluster=%s members=%" PRIu32 " socket=%s",
              node->config.id, node->config.cluster, node->config.member_count,
              node->config.socket);
    boot_members_keep(node);
}

/* The log alone holds everything: no snapshot is needed to start. */
static bool log_is_whole(const struct node *node)
{
    return node->recovered.start.n == 0 && node->recovered.last_damaged.n == 0;
}

static void new_state(struct node *node)
{
    fsm_destroy(node->loading);
    node->loading = state_fsm(state_new(STATE_ANSWERS_MAX), &legacy_ops);
    state_load_with(state_of(node->loading), &node->loader.background);
}

/* The log is new, or was lost, and the snapshot says whose it was. */
static void learn_cluster(struct node *node)
{
    struct raft_cluster_id id = snapshots_loaded_cluster_id(node->snapshots);
    if (!cluster_id_known(id) || cluster_id_known(replica_identity(node->replica).cluster))
        return;
    replica_identify(node->replica, id);
    snapshots_identify(node->snapshots, id);
}

/* A restored state that Redis holds may not be on its disk, so it is saved until a save counts. */
static void load(struct node *node)
{
    node->load_asked = true;
    if (node->restore.held)
        boot_restore_save(node);
    else
        snapshots_load(node->snapshots, node->loading);
}

static void on_damaged(struct node *node, const char *text)
{
    if (!boot_restores(node) && (log_is_whole(node) || has_others(node))) {
        log_event("snapshot_damaged", "text=\"%s; %s\"", text,
                  log_is_whole(node) ? "the log is complete and is replayed"
                                     : "the node fetches the state from another node");
        new_state(node);
        start_replica(node);
        return;
    }
    node_fail_start(
        node, -EBADMSG,
        "the snapshot in Redis cannot be used: %s; bring back the Redis data of this node "
        "from a copy, or restore the node from its peers or a backup",
        text);
}

static void on_loaded(void *context, enum snapshots_found found, const char *text)
{
    struct node *node = context;
    node->load_asked = false;
    if (node->phase != NODE_LOADING)
        return; /* asked to stop meanwhile */
    switch (found) {
    case SNAPSHOTS_NONE:
        if (boot_restores(node)) {
            node->load_asked = true;
            boot_restore_save(node);
            return;
        }
        if (log_is_whole(node) && node->recovered.last.n > 0)
            log_event("snapshot_none", "text=\"Redis holds no snapshot of this node: the log is "
                                       "complete and is replayed\"");
        start_replica(node);
        return;
    case SNAPSHOTS_NEWER:
        node_fail_start(node, -EBADMSG, "%s", text);
        return;
    case SNAPSHOTS_LOADED:
        log_event("snapshot_loaded", "index=%" PRIu64 " users=%" PRIu64 " ms=%" PRIu64,
                  fsm_status(node->loading).index,
                  directory_count_users(state_view(state_of(node->loading))),
                  clock_ms() - node->started_ms);
        if (boot_restores(node)) {
            if (boot_restore_is_held(node))
                load(node);
            return;
        }
        learn_cluster(node);
        start_replica(node);
        return;
    case SNAPSHOTS_AWAY:
        new_state(node); /* asked again when Redis is back, see on_redis_connected */
        return;
    case SNAPSHOTS_REFUSED:
        new_state(node);
        node->load_ms = clock_ms() + REDIS_AGAIN_MS;
        say_waiting(node, "redis_refuses", text);
        return;
    case SNAPSHOTS_DAMAGED:
        on_damaged(node, text);
        return;
    }
    UNREACHABLE();
}

static void on_lost(void *context, const char *text)
{
    struct node *node = context;
    node->snapshot_state = CALL_SNAPSHOT_NOT_DURABLE;
    log_event("snapshot_lost", "text=\"%s: the node writes a complete snapshot\"", text);
    replica_store_lost(node->replica);
}

static const struct snapshots_hooks snapshots_hooks = {
    .loaded = on_loaded,
    .saved = on_saved,
    .lost = on_lost,
};

/* `rollcallctl trim-redis` leaves a copy in the folder of the host's own Redis, which is beside the
 * log's. No rewrite reaches that copy, nor the temporary file of an interrupted run. */
static void remove_torn_copy(const struct node *node, const char *name)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/../redis/%s", node->config.dir, name);
    if (access(path, F_OK) == 0 && unlink(path) != 0)
        log_event("erasure_incomplete", "text=\"delete %s, which the node cannot remove: %s\"",
                  path, strerror(errno));
}

static void renew_redis(struct node *node, uint64_t now_ms)
{
    uint64_t index = replica_store_to_renew(node->replica);
    if (index == 0 || now_ms < node->rewrite_ms || !redis_connected(node->redis))
        return;
    const char *text;
    int result = snapshots_rewrite(node->snapshots, index, &text);
    if (result == -EAGAIN)
        node->rewrite_ms = now_ms + SNAPSHOTS_REWRITE_MS;
    if (result == 0) {
        if (text[0] != '\0')
            log_event("erasure_incomplete", "text=\"Redis may hold other copies: %s\"", text);
        remove_torn_copy(node, "torn.aof");
        remove_torn_copy(node, "torn.aof.tmp");
        replica_store_renewed(node->replica);
        node->rewrite_failed = false;
    } else if (result == -EIO) {
        if (!node->rewrite_failed)
            log_event("redis_not_renewed", "text=\"%s\"", text);
        node->rewrite_failed = true;
        uint64_t pause_ms = node->config.erase_s * UINT64_C(100);
        node->rewrite_ms = now_ms + (pause_ms < REWRITE_AGAIN_MS ? pause_ms : REWRITE_AGAIN_MS);
    }
}

void boot_tick(struct node *node)
{
    uint64_t now_ms = clock_ms();
    boot_members_keep(node);
    boot_served_keep(node);
    boot_move_tick(node);
    boot_judge_clock(node);
    renew_redis(node, now_ms);
    if (now_ms < node->poll_ms || !redis_connected(node->redis))
        return;
    node->poll_ms = now_ms + SNAPSHOTS_POLL_MS;
    snapshots_poll(node->snapshots);
}

/* Returns true if this node would found a cluster alone, and other nodes can call it. */
static bool founds_alone(const struct node *node)
{
    return node->peers != nullptr && !has_others(node) && !boot_restores(node) &&
           !cluster_id_known(replica_identity(node->replica).cluster);
}

/* Such a node listens first: it may be the emptied member of a running cluster. */
static bool waits_to_found(const struct node *node)
{
    if (!founds_alone(node))
        return false;
    struct network *network = peers_network(node->peers);
    return !network->may_found(network);
}

static void on_redis_connected(void *context)
{
    struct node *node = context;
    if (node->redis_was_down)
        log_event("redis_up", "socket=%s", node->config.redis.at);
    if (node->redis_was_down && node->phase == NODE_RUNNING)
        replica_store_lost(node->replica);
    node->redis_was_down = false;
    if (node->phase == NODE_LOADING && !node->load_asked && !waits_to_found(node))
        load(node);
}

static void on_redis_disconnected(void *context, const char *why)
{
    struct node *node = context;
    bool same = strncmp(node->redis_why, why, sizeof(node->redis_why) - 1) == 0;
    snprintf(node->redis_why, sizeof(node->redis_why), "%s", why);
    if ((!node->redis_was_down || !same) && node->phase != NODE_STOPPING)
        log_event("redis_down", "socket=%s text=\"%s\"", node->config.redis.at, why);
    node->redis_was_down = true;
}

static const struct redis_hooks redis_hooks = {
    .connected = on_redis_connected,
    .disconnected = on_redis_disconnected,
};

/* The log, or others, have what Redis has. One that reads its file still is there soon. */
static bool can_do_without(const struct node *node, uint64_t waited_ms)
{
    static const char reads[] = "Redis says: LOADING";
    if (boot_restores(node) || waited_ms < REDIS_WAIT_MS / 10 ||
        (redis_connected(node->redis) && strncmp(node->refusal, reads, strlen(reads)) == 0))
        return false;
    return log_is_whole(node) || (has_others(node) && waited_ms >= REDIS_WAIT_MS);
}

void boot_without_redis(struct node *node)
{
    uint64_t now_ms = clock_ms();
    if (node->awaits_since_ms == 0) /* Opening the log may have taken long. */
        node->awaits_since_ms = now_ms;
    uint64_t waited_ms = now_ms - node->awaits_since_ms;
    if (node->load_asked)
        return;
    if (waits_to_found(node)) {
        node->started_ms = node->awaits_since_ms = now_ms; /* This is no wait for Redis. */
        return;
    }
    if (can_do_without(node, waited_ms)) {
        log_event("redis_down", "socket=%s text=\"starting without: %s\"", node->config.redis.at,
                  log_is_whole(node) ? "the log is complete"
                                     : "the node fetches the state from another node");
        start_replica(node);
    } else if (!redis_connected(node->redis)) {
        char text[256];
        snprintf(text, sizeof(text),
                 "Redis does not answer, and the log %s entry %" PRIu64
                 ": the node waits until Redis is started with its data",
                 node->recovered.last_damaged.n > 0 ? "is damaged in" : "begins after",
                 boot_restores(node)
                     ? node->restore.status.index
                     : index_max(node->recovered.start, node->recovered.last_damaged).n);
        if (waited_ms >= REDIS_WAIT_MS)
            say_waiting(node, "redis_awaited", text);
    } else if (now_ms >= node->load_ms) {
        load(node);
    }
}

enum call_snapshot boot_snapshot_state(void *context)
{
    const struct node *node = context;
    if (node->phase == NODE_RUNNING && replica_status(node->replica).state_gone)
        return CALL_SNAPSHOT_GONE;
    return redis_connected(node->redis) ? node->snapshot_state : CALL_SNAPSHOT_DOWN;
}

int boot_open(struct node *node)
{
    new_state(node);
    node->snapshot_state = CALL_SNAPSHOT_OK;
    node->redis = redis_open(&node->loop, &node->config.redis, &redis_hooks, node);
    if (node->redis == nullptr)
        return -ENOMEM;
    node->snapshots = snapshots_new(redis_store(node->redis), node->loading->ops,
                                    node->config.cluster, node->config.id, &snapshots_hooks, node);
    if (node->snapshots == nullptr)
        return -ENOMEM;
    snapshots_identify(node->snapshots, replica_identity(node->replica).cluster);
    int result = founds_alone(node) ? peers_start(node->peers) : 0;
    if (result != 0)
        boot_refuse_address(node, result);
    return 0;
}
