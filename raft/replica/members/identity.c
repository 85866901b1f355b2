#include "raft/replica/members/identity.h"

#include "raft/base/siphash.h"
#include "raft/replica/flush.h"
#include "raft/replica/members/membership.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

bool identity_is_alone(const struct replica_options *options)
{
    return options->members == 0 ||
           (options->members == 1 && options->member[0].n == options->node);
}

static void remember(const struct driver *driver, struct raft_cluster_id cluster)
{
    const struct replica_options *options = &driver->options;
    struct record_identity identity = wal_identity(driver->wal);
    identity.cluster = cluster;
    identity.members = options->members > 0 ? options->members : 1;
    identity.member[0] = options->node;
    for (uint32_t i = 0; i < options->members; i++)
        identity.member[i] = options->member[i].n;
    wal_identify(driver->wal, &identity);
    driver->flush->wanted = true;
}

static struct raft_cluster_id draw(const struct driver *driver)
{
    struct raft_cluster_id id = driver->options.drawn;
    uint8_t number = 0;
    if (cluster_id_known(id))
        return id;
    const struct siphash_key key = {.low = driver->options.random, .high = driver->options.node};
    id.high = siphash(key, bytes_of(&number, 1));
    number++;
    id.low = siphash(key, bytes_of(&number, 1)) | 1u;
    return id;
}

void identity_learn(const struct driver *driver, struct raft_cluster_id cluster, const char *how)
{
    remember(driver, cluster);
    driver_log(driver, "cluster_id", "%016" PRIx64 "%016" PRIx64 ": %s", cluster.high, cluster.low,
               how);
}

static bool is_member(const struct driver *driver, uint64_t id)
{
    for (uint32_t i = 0; i < driver->options.members; i++) {
        if (driver->options.member[i].n == id)
            return true;
    }
    return false;
}

/* The options name the members that the directory knows, in whatever order. */
static bool same_members(const struct driver *driver, const struct record_identity *identity)
{
    const struct replica_options *options = &driver->options;
    if (identity_is_alone(options))
        return identity->members == 1 && identity->member[0] == options->node;
    bool same = options->members == identity->members;
    for (uint32_t i = 0; same && i < identity->members; i++)
        same = is_member(driver, identity->member[i]);
    return same;
}

/* True when the options named others. */
static bool take_members(struct driver *driver, const struct record_identity *identity)
{
    struct replica_options *options = &driver->options;
    if (same_members(driver, identity))
        return false;
    const struct replica_options given = *options;
    options->members = identity->members;
    for (uint32_t i = 0; i < identity->members; i++) {
        options->member[i].n = identity->member[i];
        options->address[i] = nullptr;
        for (uint32_t j = 0; j < given.members; j++) {
            if (given.member[j].n == identity->member[i])
                options->address[i] = given.address[j];
        }
    }
    return true;
}

int identity_open(struct driver *driver, struct wal_recovered *recovered, bool *ret_ignored)
{
    struct record_identity identity = wal_identity(driver->wal);
    *ret_ignored = identity.members > 0 && take_members(driver, &identity);
    if (identity_is_alone(&driver->options) || driver->options.network != nullptr)
        return 0;
    snprintf(recovered->text, sizeof(recovered->text),
             "this directory belongs to a cluster of %" PRIu32
             " nodes, but the addresses of the others are unknown: give them with --members",
             driver->options.members);
    return -EBADMSG;
}

void identity_start(const struct driver *driver)
{
    struct raft_cluster_id in_log = membership_newest(driver->membership)->cluster;
    if (cluster_id_known(wal_identity(driver->wal).cluster))
        return;
    if (cluster_id_known(in_log))
        identity_learn(driver, in_log, "of this node's log");
    else if (driver_alone(driver))
        identity_learn(driver, draw(driver), "of a cluster that is founded now");
}

static void add_voters(struct record_identity *identity, const struct members *members)
{
    for (uint32_t i = 0; i < members->count; i++) {
        if ((members->member[i].roles & (MEMBER_VOTER | MEMBER_OUTGOING)) == 0)
            continue;
        uint32_t at = 0;
        while (at < identity->members && identity->member[at] != members->member[i].id.n)
            at++;
        if (at == identity->members && at < RAFT_MEMBERS_MAX)
            identity->member[identity->members++] = members->member[i].id.n;
    }
}

void identity_follow(const struct driver *driver)
{
    const struct membership *membership = driver->membership;
    struct record_identity before = wal_identity(driver->wal), identity = before;
    if (!cluster_id_known(before.cluster) ||
        !cluster_id_known(membership_newest(membership)->cluster))
        return;
    identity.members = 0;
    memset(identity.member, 0, sizeof(identity.member));
    add_voters(&identity, membership_newest(membership));
    add_voters(&identity, membership_committed(membership, driver, nullptr));
    if (identity.members == before.members &&
        memcmp(identity.member, before.member, sizeof(before.member)) == 0)
        return;
    wal_identify(driver->wal, &identity);
    driver->flush->wanted = true;
}

void identity_join(struct driver *driver, const struct members *members)
{
    struct record_identity identity = {.members = 0};
    struct replica_options *options = &driver->options;
    add_voters(&identity, members);
    options->members = identity.members;
    for (uint32_t i = 0; i < identity.members; i++) {
        options->member[i].n = identity.member[i];
        options->address[i] = nullptr;
    }
    identity_learn(driver, members->cluster, "of the cluster that this node joins");
}

bool identity_known(const struct driver *driver)
{
    return driver_alone(driver) || cluster_id_known(wal_identity(driver->wal).cluster);
}

bool identity_received(const struct driver *driver, struct raft_cluster_id theirs)
{
    struct raft_cluster_id ours = wal_identity(driver->wal).cluster;
    if (cluster_id_known(ours) || !cluster_id_known(theirs))
        return false;
    identity_learn(driver, theirs, "of the cluster that others know");
    return true;
}

void identity_found(const struct driver *driver)
{
    struct network *network = driver->options.network;
    bool restored = raft_status(driver->raft).last.n > 0; /* a restore asks for a new cluster */
    if (!restored && network->may_found != nullptr && !network->may_found(network))
        return;
    for (uint32_t i = 0; i < RAFT_PEERS_MAX; i++) {
        const struct peer *peer = &driver->membership->peer[i];
        bool agrees = peer->unconfirmed.voters == 0 || /* it is too old to send its list */
                      peer->unconfirmed.voters == driver->membership->voters + 1;
        if (peer->id.n != 0 && (peer->id.n < driver->options.node || !agrees))
            return;
    }
    identity_learn(driver, draw(driver), "of a cluster that is founded now");
}
