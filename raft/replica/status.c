/* What a replica says of itself, and of the members. */
#include "raft/replica/turn.h"

void replica_close_network(struct replica *replica)
{
    replica->driver.options.network = nullptr;
}

void replica_move(struct replica *replica, const struct members *moved)
{
    replica->changes.moved = moved;
}

struct fsm *replica_fsm(struct replica *replica)
{
    return replica->driver.fsm;
}

const struct raft *replica_raft(const struct replica *replica)
{
    return replica->raft;
}

const struct members *replica_members(const struct replica *replica)
{
    return membership_newest(&replica->membership);
}

const struct members *replica_known_members(const struct replica *replica, raft_index *ret_index)
{
    return membership_known(&replica->membership, ret_index);
}

const struct members *replica_committed_members(const struct replica *replica,
                                                raft_index *ret_index)
{
    const struct membership *membership = &replica->membership;
    uint64_t index;
    const struct members *members = membership_committed(membership, &replica->driver, &index);
    bool told = index < membership->told_index.n;
    if (ret_index != nullptr)
        ret_index->n = told ? membership->told_index.n : index;
    return told ? &membership->told : members;
}

uint8_t replica_member_state(const struct replica *replica, raft_node_id id)
{
    const struct member *member = members_find(membership_newest(&replica->membership), id);
    if (member == nullptr)
        return 0;
    enum change_state state = changes_state(&replica->changes, &replica->driver, member);
    bool needs_leader = state == CHANGE_CATCHING_UP || state == CHANGE_READY;
    return needs_leader && raft_status(replica->raft).role != RAFT_LEADER ? 0 : (uint8_t)state;
}

bool replica_member_is_empty(const struct replica *replica, raft_node_id id)
{
    return rejoin_is_of_empty_majority(&replica->rejoin, &replica->driver, id);
}

void replica_member_joins(struct replica *replica, raft_node_id id)
{
    rejoin_record_empty(&replica->rejoin, &replica->driver, id, true);
}

const char *replica_member_version(const struct replica *replica, raft_node_id id)
{
    uint32_t at = driver_peer(&replica->driver, id);
    return id.n == replica->driver.options.node ? ROLLCALL_VERSION
           : at < RAFT_PEERS_MAX                ? replica->membership.peer[at].version
                                                : "";
}

uint32_t replica_spare(const struct replica *replica)
{
    return changes_spare(&replica->driver, 0);
}

const struct members *replica_members_at(const struct replica *replica, raft_index index)
{
    return membership_at(&replica->membership, index);
}

uint64_t replica_store_to_renew(const struct replica *replica)
{
    return renewal_store_wanted(&replica->renewal, &replica->saves);
}

void replica_store_renewed(struct replica *replica)
{
    renewal_store_done(&replica->renewal, &replica->driver, &replica->saves);
}

struct replica_erasure replica_erasure(const struct replica *replica)
{
    return renewal_status(&replica->renewal, &replica->driver);
}

const char *replica_leader_change_text(enum leader_change reason)
{
    static const char *const texts[] = {
        [LEADER_START] = "start",
        [LEADER_LOST] = "lost",
        [LEADER_REQUESTED] = "requested",
        [LEADER_STOPPING] = "stopping",
        [LEADER_DRAINED] = "drained",
        [LEADER_DISK_FULL] = "disk_full",
        [LEADER_DISK_STALLED] = "disk_stalled",
    };
    static_assert(ARRAY_LEN(texts) == LEADER_CHANGES, "each reason has its text");
    return texts[reason];
}

struct replica_status replica_status(const struct replica *replica)
{
    const struct driver *driver = &replica->driver;
    const struct reads *reads = &replica->reads;
    struct raft_status status = raft_status(replica->raft);
    return (struct replica_status){
        .raft = status,
        .draining = replica->membership.draining,
        .ready = reads->ready && status.leader_known && !status.diverged &&
                 !driver_lacks_state(driver) && !replica_is_behind(replica) &&
                 !replica->membership.fitness.stuck,
        .applied = driver->applied,
        .snapshot_index = replica->saves.last,
        .snapshot_wanted = replica->saves.wanted,
        .wal_full = wal_full(driver->wal),
        .wal_stalled = replica->membership.fitness.disk == PEER_DISK_STALLED,
        .stuck = replica->membership.fitness.stuck,
        .leader_change = replica->leader_change,
        .damaged_entries = wal_lost_payloads(driver->wal),
        .log_has_gap = repair_has_gap(&replica->repair, driver),
        .state_gone = replica->receive.gone,
        .majority_empty = replica->rejoin.majority_empty,
        .wal_bytes = wal_disk_bytes(driver->wal),
        .waiting = replica->writes.count,
        .waiting_bytes = replica->writes.bytes,
        .waiting_reads = reads->gathered_count + reads->asking_count + reads->behind_count,
        .forwarded = replica->writes.forwarded,
    };
}

struct replica_measures replica_measures(const struct replica *replica)
{
    struct replica_measures measures = replica->measures;
    measures.wal = wal_measures(replica->driver.wal);
    return measures;
}
