/*
 * Keeps a node that has lost its data from founding a second cluster.
 *
 * A node with an empty folder cannot find its cluster if its options name no node that has a log.
 * But the cluster's nodes keep connecting to it. Their HELLO carries the cluster's name and id and
 * this node's id, and so claims this node for that cluster. While claims arrive, this node founds
 * no cluster.
 */
#include "raft/node/peers/peers_state.h"
#include "raft/sys/log.h"

#include <inttypes.h>

void claims_note(struct peers *peers, const struct peer_hello *hello)
{
    const struct peers_options *options = &peers->options;
    struct raft_cluster_id theirs = {hello->cluster_high, hello->cluster_low};
    if (!cluster_id_known(theirs) ||
        cluster_id_known(options->hooks->identity(options->context).cluster))
        return;
    peers->found_ms = uv_now(options->loop) + PEERS_CLAIM_LASTS_MS;
    if (!peers->told_claim)
        log_event("founding_held",
                  "peer=%" PRIu64 " text=\"this node's folder is empty, and it waits: node %" PRIu64
                  " belongs to a running cluster of this name and calls this node as a member, but "
                  "--members does not name it. Start this node with --join and that node's "
                  "address; to found a new cluster, stop that node or choose another name\"",
                  hello->from, hello->from);
    peers->told_claim = true;
}

bool claims_allow_founding(struct network *network)
{
    const struct peers *peers = CONTAINER_OF(network, struct peers, network);
    return uv_now(peers->options.loop) >= peers->found_ms;
}
