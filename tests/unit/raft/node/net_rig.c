#include "tests/unit/raft/node/net_rig.h"

#include "raft/node/peers/address.h"

#include <arpa/inet.h>
#include <criterion/new/assert.h>
#include <errno.h>
#include <net/if.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

uint64_t net_now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static int received(void *context, raft_node_id from, struct frame frame)
{
    struct side *side = context;
    struct peer_control control;
    must(from.n != side->node);
    if (side->refuse > 0) {
        side->refuse--;
        return -EAGAIN;
    }
    if (side->nonsense)
        return -EBADMSG;
    must(peer_control_decode(frame, &control) == 0 && control.kind == PEER_LOG_POSITION);
    must(side->frames < FRAMES_MAX);
    side->frame[side->frames++] = control.log_position.term;
    return 0;
}

static void up(void *context, raft_node_id peer)
{
    struct side *side = context;
    must(peer.n != side->node);
    side->up++;
}

static void lost(void *context, raft_node_id peer)
{
    struct side *side = context;
    must(peer.n != side->node);
    side->lost++;
}

static void unusable(void *context, int error)
{
    struct side *side = context;
    side->unusable = error;
}

static struct record_identity identity(void *context)
{
    const struct side *side = context;
    return (struct record_identity){.cluster = side->cluster};
}

static const struct members *members(void *context)
{
    const struct side *side = context;
    return side->members;
}

static void reads(void *context, raft_node_id peer, uint32_t format)
{
    (void)context, (void)peer;
    must(format == FORMAT_NEWEST);
}

static enum peer_refusal joins(void *context, const struct peer_join *join,
                               struct peer_members *ret_members)
{
    const struct side *side = context;
    if (join->id != side->joins)
        return PEER_REFUSAL_UNKNOWN_MEMBER;
    *ret_members = (struct peer_members){.index = 5, .members = bytes_of_text("members")};
    return 0;
}

static void removed(void *context, raft_node_id by)
{
    struct side *side = context;
    must(by.n != side->node);
    side->removed = true;
}

const struct peers_hooks net_hooks = {
    .received = received,
    .up = up,
    .lost = lost,
    .unusable = unusable,
    .identity = identity,
    .members = members,
    .reads = reads,
    .joins = joins,
    .removed = removed,
};

static void on_tick(uv_timer_t *tick)
{
    (void)tick;
}

void net_open(struct net *net, uint32_t i, const char *cluster)
{
    struct side *side = &net->side[i];
    struct peers_options options = {
        .loop = &net->loop,
        .node = i + 1,
        .cluster = cluster,
        .listen = side->address,
        .members = 2,
        .member = {{.id = {1}, .address = net->side[0].address},
                   {.id = {2}, .address = net->side[1].address}},
        .security = &side->security,
        .dead_ms = net->dead_ms,
        .hooks = &net_hooks,
        .context = side,
    };
    side->node = i + 1;
    side->peers = peers_new(&options);
    must(side->peers != nullptr && peers_start(side->peers) == 0);
}

void net_close(struct net *net, uint32_t i)
{
    struct side *side = &net->side[i];
    peers_close(side->peers);
    for (int turn = 0; turn < 20; turn++)
        (void)uv_run(&net->loop, UV_RUN_NOWAIT);
    peers_free(side->peers);
    side->peers = nullptr;
}

struct net *net_new(void)
{
    struct net *net = calloc(1, sizeof(*net));
    must(net != nullptr && uv_loop_init(&net->loop) == 0 &&
         uv_timer_init(&net->loop, &net->tick) == 0);
    must(uv_timer_start(&net->tick, on_tick, 2, 2) == 0);
    net->dead_ms = 1000;
    for (uint32_t i = 0; i < 2; i++) {
        snprintf(net->side[i].address, sizeof(net->side[i].address), "127.0.0.1:%u",
                 port_reserve());
        net->side[i].cluster.low = 7;
    }
    return net;
}

void net_free(struct net *net)
{
    for (uint32_t i = 0; i < 2; i++) {
        if (net->side[i].peers != nullptr)
            net_close(net, i);
        tls_keys_free(net->side[i].security.keys);
    }
    uv_close((uv_handle_t *)&net->tick, nullptr);
    (void)uv_run(&net->loop, UV_RUN_DEFAULT);
    must(uv_loop_close(&net->loop) == 0);
    free(net);
}

void net_turn(struct net *net)
{
    (void)uv_run(&net->loop, UV_RUN_ONCE);
    for (uint32_t i = 0; i < 2; i++) {
        if (net->side[i].peers != nullptr)
            peers_resume(net->side[i].peers);
    }
}

void net_turns(struct net *net, uint64_t ms)
{
    for (uint64_t from_ms = net_now_ms(); net_now_ms() - from_ms < ms;)
        net_turn(net);
}

void net_say(struct net *net, uint32_t i, uint64_t term)
{
    uint8_t bytes[PEER_CONTROL_BYTES_MAX];
    struct writer out = writer_of(bytes, sizeof(bytes));
    struct peer_control control = {.kind = PEER_LOG_POSITION, .log_position = {.term = term}};
    struct network *network = peers_network(net->side[i].peers);
    peer_control_frame(&out, &control);
    network->send(network, (raft_node_id){2 - i}, writer_bytes(&out));
    network->flush(network);
}

/* Somebody who calls node 1 by hand, and says this. */
int net_call(struct net *net, struct bytes bytes)
{
    uint16_t port;
    char host[ADDRESS_HOST_BYTES];
    struct sockaddr_in address = {.sin_family = AF_INET};
    must(address_read(net->side[0].address, host, &port) == 0);
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    must(fd >= 0 && connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0);
    must(write(fd, bytes.at, bytes.len) == (ssize_t)bytes.len);
    return fd;
}

bool net_is_closed(int fd)
{
    char byte;
    ssize_t len = recv(fd, &byte, 1, MSG_DONTWAIT);
    return len == 0 || (len < 0 && errno != EAGAIN);
}

bool net_is_refused(struct net *net, struct bytes bytes)
{
    int fd = net_call(net, bytes);
    WAIT_FOR(net, net_is_closed(fd));
    close(fd);
    return net->side[0].frames == 0;
}
