/*
 * The other nodes: what they may ask of this one beside Raft, and how this one joins them.
 */
#include "raft/node/peers/join.h"
#include "raft/node/node.h"
#include "raft/sys/file.h"
#include "raft/sys/log.h"
#include "raft/sys/message.h"
#include "raft/wire/change.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

/* Where a new node asked to be taken: it goes on when it starts again without --join. */
#define JOIN_FILE "join"

/* --- they call -------------------------------------------------------------------------------- */

static int received(void *context, raft_node_id from, struct frame frame)
{
    struct node *node = context;
    return replica_receive(node->replica, from, frame);
}

static void peer_up(void *context, raft_node_id peer)
{
    struct node *node = context;
    replica_peer_up(node->replica, peer);
}

static void peer_lost(void *context, raft_node_id peer)
{
    struct node *node = context;
    replica_peer_lost(node->replica, peer);
}

static struct record_identity identity(void *context)
{
    const struct node *node = context;
    return replica_identity(node->replica);
}

static const struct members *committed_members(void *context)
{
    const struct node *node = context;
    return node->replica != nullptr ? replica_committed_members(node->replica, nullptr) : nullptr;
}

static void peer_reads(void *context, raft_node_id peer, uint32_t format)
{
    struct node *node = context;
    replica_peer_reads(node->replica, peer, format);
}

/* What the members say of a node that is to join; it is asked again until they know its disk. */
static enum peer_refusal joins(void *context, const struct peer_join *join,
                               struct peer_members *ret_members)
{
    static uint8_t encoded[MEMBERS_BYTES_MAX];
    struct node *node = context;
    raft_node_id id = {join->id};
    raft_index index;
    const struct members *members = replica_committed_members(node->replica, &index);
    const struct member *member = members_find(members, id);
    const struct change disk = {.kind = CHANGE_DISK, .id = join->id, .disk = join->disk};
    struct writer out = writer_of(encoded, sizeof(encoded));
    if (!bytes_equal(join->cluster, bytes_of_text(node->config.cluster)))
        return PEER_REFUSAL_OTHER_CLUSTER;
    if (!boot_peer_connected(node, id))
        replica_member_joins(node->replica, id);
    if (index.n == 0)
        return PEER_REFUSAL_NOT_YET; /* the cluster is not founded */
    if (members_is_retired(members, id))
        return PEER_REFUSAL_REMOVED;
    if (member == nullptr)
        return PEER_REFUSAL_UNKNOWN_MEMBER;
    if (member->disk != 0 && member->disk != join->disk && boot_peer_connected(node, id))
        return PEER_REFUSAL_DUPLICATE_ID; /* that node is well */
    if (member->disk == 0) {
        replica_change(node->replica, (struct replica_client){0}, &disk);
        return PEER_REFUSAL_NOT_YET;
    }
    members_put(&out, members);
    *ret_members = (struct peer_members){.index = index.n, .members = writer_bytes(&out)};
    return 0;
}

static const struct peers_hooks peers_hooks = {
    .members = committed_members,
    .reads = peer_reads,
    .removed = boot_removed,
    .joins = joins,
    .identity = identity,
    .received = received,
    .up = peer_up,
    .lost = peer_lost,
    .unusable = boot_refuse_address,
};

bool boot_peer_connected(void *context, raft_node_id id)
{
    const struct node *node = context;
    return node->peers != nullptr ? peers_connected(node->peers, id) : id.n == node->config.id;
}

/* --- this one calls --------------------------------------------------------------------------- */

int boot_peers(struct node *node)
{
    const struct config *config = &node->config;
    struct peers_options options = {
        .loop = &node->loop,
        .node = config->id,
        .cluster = config->cluster,
        .listen = config_raft(config),
        .security = &node->security,
        .members = config->member_count,
        .moved = &node->moved,
        .dead_ms = 3 * config->election_ms,
        .random = uv_hrtime() ^ config->id,
        .hooks = &peers_hooks,
        .context = node,
    };
    if (config_raft(config)[0] == '\0')
        return 0; /* nobody can call it */
    for (uint32_t i = 0; i < config->member_count; i++)
        options.member[i] = (struct peers_member){.id = {config->member[i].id},
                                                  .address = config->member[i].address};
    node->peers = peers_new(&options);
    return node->peers != nullptr ? 0 : -ENOMEM;
}

static void on_joined(void *context, const struct members *members, raft_index index)
{
    struct node *node = context;
    node->joining = false;
    log_event("joined", "node=%" PRIu64 " members=%" PRIu32, node->config.id, members->count);
    replica_join(node->replica, members, index);
    int error = node->start_rest(node);
    if (error != 0)
        node_stop(node, node_exit_code(error));
}

static void on_join_removed(void *context)
{
    struct node *node = context;
    node->joining = false;
    boot_removed(node, (raft_node_id){0});
}

/* Returns true if the log does not say who the members are: it is empty, or it only begins at a
 * restored snapshot and the node does not know its cluster yet. */
static bool is_newcomer(const struct node *node)
{
    return node->recovered.last.n == 0 ||
           (index_equal(node->recovered.last, node->recovered.start) &&
            !cluster_id_known(replica_identity(node->replica).cluster));
}

bool boot_is_to_join(const struct node *node)
{
    return node->config.join[0] != '\0' && is_newcomer(node);
}

int boot_join_read(struct node *node)
{
    struct config *config = &node->config;
    if (!is_newcomer(node))
        return 0; /* its log knows */
    if (config->join[0] != '\0')
        return file_replace_at(node->disk.directory, JOIN_FILE, bytes_of_text(config->join));
    ssize_t len =
        file_read_at(node->disk.directory, JOIN_FILE, node->join_from, sizeof(node->join_from) - 1);
    if (len < 0)
        return len == -ENOENT ? 0 : (int)len;
    if (config->members[0] != '\0' && node->members[0] == '\0') {
        message_error("rollcall-node: an earlier start had --join (%s/" JOIN_FILE
                      "), and --members "
                      "founds a cluster: remove that file, or start without --members\n",
                      config->dir);
        return -EINVAL;
    }
    return len > 0 && config_take_join(config, node->join_from) ? 0 : -EBADMSG;
}

int boot_join(struct node *node, int (*start_rest)(struct node *node))
{
    const struct join_options options = {
        .loop = &node->loop,
        .config = &node->config,
        .security = &node->security,
        .disk = replica_identity(node->replica).disk,
        .joined = on_joined,
        .removed = on_join_removed,
        .context = node,
    };
    node->start_rest = start_rest;
    node->join = join_start(&options);
    node->joining = node->join != nullptr;
    return node->joining ? 0 : -ENOMEM;
}
