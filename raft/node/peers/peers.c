/* The whole: addresses, the listener, and what peers.h offers. */
#include "raft/node/config.h"
#include "raft/node/peers/peers_state.h"
#include "raft/sys/log.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BACKLOG 64
#define TICK_MS 100u

/* --- listening -------------------------------------------------------------------------------- */

/* Since 1.45 libuv accepts one connection per turn of the loop. The others are accepted here, or a
 * flood would fill the backlog, and the kernel would drop the connections of members. */
static void on_connection(uv_stream_t *listener, int status)
{
    uv_os_fd_t listening;
    if (status != 0 || uv_fileno((uv_handle_t *)listener, &listening) != 0)
        return;
    if (!inlet_accept(listener->data, -1))
        channel_turn_away(listener);
    for (int i = 0; i < BACKLOG; i++) {
        int fd = accept4(listening, nullptr, nullptr, SOCK_CLOEXEC);
        if (fd < 0)
            break;
        if (!inlet_accept(listener->data, fd))
            close(fd);
    }
}

/* A machine that starts may not have this address yet, or nobody who knows the name. */
static bool may_come(int error)
{
    return error == UV_EADDRNOTAVAIL || error == UV_EAI_AGAIN || error == UV_EAI_NONAME ||
           error == UV_EAI_NODATA || error == UV_EAI_FAIL;
}

static void on_listener_closed(uv_handle_t *handle)
{
    struct peers *peers = handle->data;
    peers->listener_state = LISTENER_NONE;
}

/* Waits if the address may come; else the node ends. */
static int await_address(struct peers *peers, int error)
{
    peers->listen_ms = uv_now(peers->options.loop) + PEERS_LISTEN_AGAIN_MS;
    if (!may_come(error))
        return error;
    if (!peers->awaited)
        log_event("address_awaited",
                  "address=%s text=\"%s: other nodes cannot connect until this machine has this "
                  "address or name (--raft). The node tries again every second; if the address is "
                  "wrong, start the node with another\"",
                  peers->options.listen, uv_strerror(error));
    peers->awaited = true;
    return 0;
}

static int listen_at(struct peers *peers, const struct sockaddr *address)
{
    int result = uv_tcp_init(peers->options.loop, &peers->listener);
    if (result != 0)
        return result;
    peers->listener.data = peers;
    peers->listener_state = LISTENER_OPEN;
    result = uv_tcp_bind(&peers->listener, address, 0);
    if (result == 0)
        result = uv_listen((uv_stream_t *)&peers->listener, BACKLOG, on_connection);
    if (result == 0) {
        if (peers->awaited)
            log_event("address_found", "address=%s", peers->options.listen);
        peers->awaited = false;
        return 0;
    }
    peers->listener_state = LISTENER_CLOSING;
    uv_close((uv_handle_t *)&peers->listener, on_listener_closed);
    return await_address(peers, result);
}

static bool is_loopback(const struct sockaddr *address)
{
    const struct sockaddr_in *v4 = (const void *)address;
    const struct sockaddr_in6 *v6 = (const void *)address;
    return address->sa_family == AF_INET ? ntohl(v4->sin_addr.s_addr) >> 24 == 127
                                         : IN6_IS_ADDR_LOOPBACK(&v6->sin6_addr);
}

/* Whether a member is named as if it were at another host than this one. */
static bool has_others_elsewhere(const struct peers *peers)
{
    char host[ADDRESS_HOST_BYTES];
    uint16_t port;
    if (address_read(peers->options.listen, host, &port) != 0)
        return false;
    for (uint32_t i = 0; i < RAFT_PEERS_MAX; i++) {
        const char *other = peers->link[i].target.host;
        if (other[0] != '\0' && strcmp(other, host) != 0 && !address_is_loopback(other))
            return true;
    }
    return false;
}

static void log_loopback(struct peers *peers)
{
    if (!peers->told_loopback)
        log_event(
            "address_is_loopback",
            "address=%s text=\"on this machine this name is a loopback address (/etc/hosts?), so "
            "other nodes cannot connect: set --raft to the address that they use\"",
            peers->options.listen);
    peers->told_loopback = true;
}

/* Returns false if this machine does not have the address. */
static bool is_local(const struct addrinfo *address)
{
    int probe = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (probe < 0)
        return false;
    bool local = bind(probe, address->ai_addr, address->ai_addrlen) == 0 || errno != EADDRNOTAVAIL;
    close(probe);
    return local;
}

/*
 * Chooses among the addresses of this node's own name. Loopback comes last, even after an address
 * that the machine does not have yet, because Debian's installer maps a machine's name to
 * 127.0.1.1.
 */
static const struct addrinfo *choose_address(const struct addrinfo *found)
{
    const struct addrinfo *awaited = nullptr, *loopback = found;
    for (const struct addrinfo *at = found; at != nullptr; at = at->ai_next) {
        bool local = is_local(at);
        if (is_loopback(at->ai_addr))
            loopback = local ? at : loopback;
        else if (local)
            return at;
        else
            awaited = at;
    }
    return awaited != nullptr ? awaited : loopback;
}

static void on_listen_resolved(uv_getaddrinfo_t *resolve, int status, struct addrinfo *found)
{
    struct peers *peers = CONTAINER_OF(resolve, struct peers, listen_resolve);
    const struct addrinfo *at = choose_address(found);
    int result = 0;
    peers->listener_state = LISTENER_NONE;
    if (!peers->closing && at == nullptr)
        result = await_address(peers, status != 0 ? status : UV_EAI_NODATA);
    if (!peers->closing && at != nullptr) {
        if (is_loopback(at->ai_addr) && has_others_elsewhere(peers))
            log_loopback(peers);
        result = listen_at(peers, at->ai_addr);
    }
    uv_freeaddrinfo(found);
    if (result != 0)
        peers->options.hooks->unusable(peers->options.context, result);
}

static int listen_on(struct peers *peers)
{
    char host[ADDRESS_HOST_BYTES];
    uint16_t port;
    struct sockaddr_storage address;
    int result = address_read(peers->options.listen, host, &port);
    if (result != 0)
        return result;
    if (address_is_numeric(host, port, &address))
        return listen_at(peers, (const struct sockaddr *)&address);
    result = address_resolve(peers->options.loop, &peers->listen_resolve, host, port,
                             on_listen_resolved);
    if (result == 0)
        peers->listener_state = LISTENER_RESOLVING;
    return result;
}

/* --- new certificates ------------------------------------------------------------------------- */

/*
 * One connection after the other, and the next only when the last is back: should others not accept
 * the new certificate, this node keeps the connections that it has.
 */
static void renew_next(struct peers *peers)
{
    const struct link *last = peers_link(peers, peers->renewed);
    uint64_t now_ms = uv_now(peers->options.loop);
    if (last != nullptr && last->state == LINK_RENEWING)
        peers->renewed_ms = now_ms; /* the patience is for the new connection */
    bool waits = last != nullptr && last->state != LINK_UP &&
                 (last->refused || now_ms - peers->renewed_ms < PEERS_RENEW_PATIENCE_MS);
    for (uint32_t i = 0; i < RAFT_PEERS_MAX && !waits; i++) {
        struct link *link = &peers->link[i];
        waits = link_renew(link);
        if (waits) {
            peers->renewed = link->id;
            peers->renewed_ms = now_ms;
        }
    }
}

void peers_renew(struct peers *peers)
{
    peers->keys++;
    inlets_renew(peers);
}

/* --- the tick --------------------------------------------------------------------------------- */

static void on_tick(uv_timer_t *tick)
{
    struct peers *peers = tick->data;
    int result = 0;
    inlets_tick(peers);
    renew_next(peers);
    if (peers->listener_state == LISTENER_NONE && uv_now(peers->options.loop) >= peers->listen_ms)
        result = listen_on(peers);
    if (result != 0)
        peers->options.hooks->unusable(peers->options.context, result);
}

/* --- the whole -------------------------------------------------------------------------------- */

static void network_send(struct network *network, raft_node_id to, struct bytes frames)
{
    struct link *link = peers_link(CONTAINER_OF(network, struct peers, network), to);
    if (link != nullptr)
        link_send(link, frames);
}

static void network_flush(struct network *network)
{
    struct peers *peers = CONTAINER_OF(network, struct peers, network);
    for (uint32_t i = 0; i < RAFT_PEERS_MAX; i++)
        link_flush(&peers->link[i]);
}

struct peers *peers_new(const struct peers_options *options)
{
    static const struct peers_security none = {.tls = PEERS_TLS_OFF};
    struct peers *peers = calloc(1, sizeof(*peers));
    if (peers == nullptr)
        return nullptr;
    peers->options = *options;
    if (options->security == nullptr)
        peers->options.security = &none;
    peers->random = options->random | 1;
    peers->network = (struct network){
        .send = network_send, .flush = network_flush, .may_found = claims_allow_founding};
    return peers;
}

/* -EAGAIN: those that left are not closed yet. */
static int add_link(struct peers *peers, raft_node_id id, const char *address)
{
    struct link *link = peers->link;
    while (link < peers->link + RAFT_PEERS_MAX && (link->id.n != 0 || link->state != LINK_DOWN))
        link++;
    if (link == peers->link + RAFT_PEERS_MAX)
        return -EAGAIN;
    struct link_address target = {.port = 0};
    if (address_read(address, target.host, &target.port) != 0)
        return -EINVAL;
    /* The timer stays open, in its place. */
    *link = (struct link){.peers = peers, .id = id, .target = target, .timer = link->timer};
    link_start(link);
    return 0;
}

int peers_start(struct peers *peers)
{
    const struct peers_options *options = &peers->options;
    if (peers->tick_open)
        return 0;
    uv_update_time(options->loop);
    peers->found_ms = uv_now(options->loop) + PEERS_FOUND_AFTER_MS;
    if (uv_timer_init(options->loop, &peers->tick) != 0 ||
        uv_idle_init(options->loop, &peers->again) != 0)
        UNREACHABLE();
    for (uint32_t i = 0; i < RAFT_PEERS_MAX; i++) {
        if (uv_timer_init(options->loop, &peers->link[i].timer) != 0)
            UNREACHABLE();
    }
    peers->tick.data = peers;
    peers->tick_open = true;
    int result = uv_timer_start(&peers->tick, on_tick, TICK_MS, TICK_MS);
    for (uint32_t i = 0; i < options->members && result == 0; i++) {
        if (options->member[i].id.n != options->node)
            result = add_link(peers, options->member[i].id, options->member[i].address);
    }
    return result == 0 ? listen_on(peers) : result;
}

/* The connection that it has is kept. Later it is called at both addresses in turn, until it
 * answers at the new one: it may move there after the members say so, and the new one may be
 * mistyped. */
static void move_link(struct link *link, const char *address)
{
    const struct link_address *known = link->at_former ? &link->other : &link->target;
    struct link_address target = {.port = 0};
    if (address_read(address, target.host, &target.port) != 0 ||
        (target.port == known->port && strcmp(target.host, known->host) == 0))
        return;
    if (link->at_former || link->other.port == 0)
        link->other = link->target;
    link->target = target;
    link->at_former = false;
    link->moved = link->state != LINK_DOWN;
    link->refused = false;
    link_nudge(link);
}

void peers_update(struct peers *peers, const struct members *members)
{
    if (peers->closing || !peers->tick_open)
        return;
    for (uint32_t i = 0; i < RAFT_PEERS_MAX; i++) {
        struct link *link = &peers->link[i];
        if (link->id.n != 0 && members_find(members, link->id) == nullptr)
            link_leave(link);
    }
    inlets_revalidate(peers);
    for (uint32_t i = 0; i < members->count; i++) {
        const struct member *member = &members->member[i];
        const struct members *moved = peers->options.moved;
        struct link *link = peers_link(peers, member->id);
        if (moved != nullptr && members_find(moved, member->id) != nullptr)
            member = members_find(moved, member->id);
        if (member->id.n == peers->options.node || member->address[0] == '\0')
            continue;
        if (link != nullptr)
            move_link(link, member->address);
        else if (add_link(peers, member->id, member->address) != 0)
            log_event("peer_uncalled",
                      "peer=%" PRIu64 " address=%s text=\"this address cannot be used\"",
                      member->id.n, member->address);
    }
}

struct network *peers_network(struct peers *peers)
{
    return &peers->network;
}

bool peers_connected(struct peers *peers, raft_node_id id)
{
    if (id.n == peers->options.node)
        return peers->listener_state == LISTENER_OPEN;
    const struct link *link = peers_link(peers, id);
    return link != nullptr && link->state == LINK_UP;
}

size_t peers_unsent_bytes(struct peers *peers, raft_node_id id)
{
    const struct link *link = peers_link(peers, id);
    return link != nullptr && link->state == LINK_UP ? channel_unsent(&link->channel) : 0;
}

void peers_close(struct peers *peers)
{
    if (peers == nullptr || peers->closing)
        return;
    peers->closing = true;
    if (!peers->tick_open)
        return;
    if (peers->listener_state == LISTENER_OPEN)
        uv_close((uv_handle_t *)&peers->listener, nullptr);
    if (peers->listener_state == LISTENER_RESOLVING)
        (void)uv_cancel((uv_req_t *)&peers->listen_resolve);
    uv_close((uv_handle_t *)&peers->tick, nullptr);
    uv_close((uv_handle_t *)&peers->again, nullptr);
    for (uint32_t i = 0; i < RAFT_PEERS_MAX; i++) {
        link_close(&peers->link[i]);
        uv_close((uv_handle_t *)&peers->link[i].timer, nullptr);
    }
    inlets_close(peers);
}

struct peers_measures peers_measures(const struct peers *peers)
{
    struct peers_measures measures = peers->measures;
    uint32_t all = 0;
    for (uint32_t i = 0; i < RAFT_PEERS_MAX; i++) {
        const struct link *link = &peers->link[i];
        all += link->state == LINK_UP;
        measures.tls_connections += link->state == LINK_UP && link->channel.tls != nullptr;
    }
    for (uint32_t i = 0; i < PEERS_INLETS_MAX; i++) {
        const struct inlet *inlet = &peers->inlet[i];
        all += inlet->state == INLET_PRESENT;
        measures.tls_connections += inlet->state == INLET_PRESENT && inlet->channel.tls != nullptr;
    }
    measures.plain_connections = all - measures.tls_connections;
    return measures;
}

void peers_free(struct peers *peers)
{
    if (peers == nullptr)
        return;
    for (uint32_t i = 0; i < PEERS_INLETS_MAX; i++)
        free(peers->inlet[i].memory);
    free(peers);
}
