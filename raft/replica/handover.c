/*
 * A leader hands over as soon as its disk has no room for the next log segment. The current segment
 * then still has space, so the leader can serve until the handover is done. A node with a full or
 * stalled disk starts elections later than others. It must still start them, because it may be the
 * only node whose log is recent enough to win.
 */
#include "raft/replica/handover.h"

#include "raft/replica/fitness.h"
#include "raft/replica/flush.h"
#include "raft/replica/members/guard.h"
#include "raft/replica/members/membership.h"

/* Election timeouts between two tries to hand over. Each try may block writes for one timeout. */
#define PAUSE_TIMEOUTS 5u

static bool is_healthy(const struct driver *driver, raft_node_id id, raft_index match)
{
    struct raft_status status = raft_status(driver->raft);
    struct peer_fitness report = fitness_of(driver, id);
    if (!guard_is_well(driver, id) || fitness_is_sick(report))
        return false;
    if (wal_full(driver->wal))
        return report.disk == PEER_DISK_WELL;
    /*
     * If this node's disk is stalled, the peer's disk may be stalled too and not yet reported. As
     * evidence that its disk works, the peer must have stored more entries than this node, or the
     * whole log.
     */
    return !flush_is_stalled(driver->flush, driver, driver_now_ms(driver)) ||
           index_less(status.durable, match) || index_equal(match, status.last);
}

raft_node_id handover_heir(const struct driver *driver)
{
    const struct raft_configuration *configuration = raft_configuration(driver->raft);
    raft_node_id heir = {0};
    raft_index furthest = {0};
    uint32_t healthy = 0;
    for (uint32_t i = 0; i < configuration->voters; i++) {
        raft_node_id id = configuration->voter[i];
        uint32_t at = driver_peer(driver, id);
        struct raft_peer_status peer;
        if (at == RAFT_PEERS_MAX || !raft_peer_status(driver->raft, id, &peer) ||
            !is_healthy(driver, id, peer.match))
            continue;
        healthy++;
        if (!driver->membership->peer[at].draining && index_less(furthest, peer.match)) {
            heir = id;
            furthest = peer.match;
        }
    }
    healthy += !fitness_is_sick(driver->membership->fitness);
    return 2 * healthy > configuration->voters ? heir : (raft_node_id){0};
}

static bool is_wanted(const struct driver *driver, uint64_t now_ms, enum leader_change *ret_reason)
{
    uint8_t disk = driver->membership->fitness.disk;
    if (driver->stopping)
        *ret_reason = LEADER_STOPPING;
    else if (driver->membership->draining)
        *ret_reason = LEADER_DRAINED;
    else if (disk == PEER_DISK_FULL)
        *ret_reason = LEADER_DISK_FULL;
    else if (disk == PEER_DISK_STALLED && flush_is_stalled(driver->flush, driver, now_ms))
        *ret_reason = LEADER_DISK_STALLED;
    else
        return false;
    return true;
}

bool handover_next(struct handover *handover, const struct driver *driver, uint64_t now_ms,
                   struct raft_event *ret_event)
{
    enum leader_change reason;
    if (!is_wanted(driver, now_ms, &reason) || !driver_has_heirs(driver))
        return false;
    uint64_t pause_ms = (driver->stopping ? 1 : PAUSE_TIMEOUTS) * driver->options.election_ms;
    if (handover->asked_ms != 0 && now_ms - handover->asked_ms < pause_ms)
        return false;
    raft_node_id heir = handover_heir(driver);
    if (heir.n == 0 && reason != LEADER_STOPPING && reason != LEADER_DRAINED)
        return false;
    handover->asked_ms = now_ms;
    handover_announce(handover, driver, reason);
    *ret_event = (struct raft_event){.kind = RAFT_TRANSFER_ASKED,
                                     .transfer_asked = {.to_known = heir.n != 0, .to = heir}};
    return true;
}

void handover_announce(struct handover *handover, const struct driver *driver,
                       enum leader_change reason)
{
    struct peer_handover own = {.term = raft_status(driver->raft).term.n,
                                .reason = (uint8_t)reason};
    handover_received(handover, driver, &own);
    fitness_broadcast(driver, &(struct peer_control){.kind = PEER_HANDOVER, .handover = own});
}

void handover_received(struct handover *handover, const struct driver *driver,
                       const struct peer_handover *announced)
{
    handover->announced = *announced;
    handover->announced_ms = driver_now_ms(driver);
}

enum leader_change handover_reason(const struct handover *handover, const struct driver *driver,
                                   raft_term before)
{
    uint64_t age_ms = driver_now_ms(driver) - handover->announced_ms;
    if (before.n == 0)
        return LEADER_START;
    if (handover->announced.term != before.n || handover->announced.reason >= LEADER_CHANGES ||
        age_ms > PAUSE_TIMEOUTS * (uint64_t)driver->options.election_ms)
        return LEADER_LOST;
    return (enum leader_change)handover->announced.reason;
}
