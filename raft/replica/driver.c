#include "raft/replica/driver.h"

#include "raft/base/loan.h"
#include "raft/replica/members/membership.h"

#include <stdarg.h>
#include <stdio.h>

/*
 * The log's last room, for the entries that the core makes itself: on a full disk each start opens
 * a term, with a kibibyte, before anything is read. So much at least, and this part of a segment.
 */
#define ROOM_RESERVE_BYTES 2048u
#define ROOM_RESERVE_PART  128u
/* And of the memory: a no-op, or two lists of members, may come in one step. */
#define OWN_ENTRIES 2u

uint64_t driver_now_ms(const struct driver *driver)
{
    return driver->options.hooks->now_ms(driver->options.context);
}

uint64_t driver_measure_ns(const struct driver *driver)
{
    return driver->options.measure_ns != nullptr ? driver->options.measure_ns() : 0;
}

bool driver_alone(const struct driver *driver)
{
    return driver->membership->others == 0;
}

bool driver_has_heirs(const struct driver *driver)
{
    return driver->membership->voters > 0 && raft_status(driver->raft).role == RAFT_LEADER;
}

uint32_t driver_peer(const struct driver *driver, raft_node_id id)
{
    uint32_t i = 0;
    while (i < RAFT_PEERS_MAX && !node_id_equal(driver->membership->peer[i].id, id))
        i++;
    return i;
}

bool driver_lacks_state(const struct driver *driver)
{
    return driver->applied < driver->log_start;
}

size_t driver_room(const struct driver *driver)
{
    size_t room = wal_room(driver->wal);
    size_t reserve = driver->options.segment_bytes / ROOM_RESERVE_PART;
    if (reserve < ROOM_RESERVE_BYTES)
        reserve = ROOM_RESERVE_BYTES;
    return room > reserve ? room - reserve : 0;
}

raft_index driver_spent(const struct driver *driver)
{
    return index_min(raft_status(driver->raft).durable, (raft_index){driver->applied});
}

/* What is durable can be read back: a node that waits for its state applies nothing, and must not
 * stop taking entries. */
bool driver_make_own_room(const struct driver *driver, uint32_t count, size_t bytes)
{
    struct entries *entries = driver->entries;
    raft_index last = raft_status(driver->raft).durable;
    while (!entries_room(entries, count, bytes) && entries->count > 0 &&
           !index_less(last, entries->first))
        entries_drop_to(entries, entries->first);
    return entries_room(entries, count, bytes);
}

bool driver_make_room(const struct driver *driver, uint32_t count, size_t bytes)
{
    return driver_make_own_room(driver, count + OWN_ENTRIES,
                                bytes + OWN_ENTRIES * MEMBERS_BYTES_MAX);
}

bool driver_is_foreign(const struct driver *driver, const struct members *members)
{
    return !cluster_id_equal(members->cluster, wal_identity(driver->wal).cluster);
}

bool driver_can_read(const struct driver *driver, enum raft_entry_kind kind, struct bytes payload)
{
    struct fsm_request request;
    struct members members;
    switch (kind) {
    case RAFT_NOOP:
        return true;
    case RAFT_COMMAND:
        return fsm_request_decode(payload, &request) == 0 &&
               driver->fsm->ops->can_read(request.command);
    case RAFT_CONFIGURATION:
        return members_decode(payload, &members) == 0 &&
               (!cluster_id_known(wal_identity(driver->wal).cluster) ||
                !driver_is_foreign(driver, &members));
    }
    UNREACHABLE();
}

void driver_send(const struct driver *driver, raft_node_id to, const struct peer_control *control)
{
    struct network *network = driver->options.network;
    LENT struct writer out = writer_of(driver->frame, DRIVER_FRAME_BYTES);
    peer_control_frame(&out, control);
    assert(!out.bad);
    if (network != nullptr)
        network->send(network, to, writer_bytes(&out));
}

void driver_log(const struct driver *driver, const char *event, const char *format, ...)
{
    char text[640];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    driver->options.hooks->log_event(driver->options.context, event, text);
}

void driver_fail(const struct driver *driver, const char *what, int error)
{
    driver->options.hooks->failed(driver->options.context, what, error);
}
