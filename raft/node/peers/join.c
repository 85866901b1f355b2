#include "raft/node/peers/address.h"
#include "raft/node/peers/join.h"

#include "raft/base/crc32c.h"
#include "raft/node/peers/channel.h"
#include "raft/sys/log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAUSE_MS    500u
#define PATIENCE_MS 2000u
/* What it says while it waits. Each line is said once, as it asks on for as long as it takes. */
#define JOIN_LINES_MAX 32u

struct join {
    struct join_options options;
    uv_timer_t timer; /* the next question, or the end of this one */
    uv_getaddrinfo_t resolve;
    struct channel channel;
    bool connected, ending;
    bool asked;                /* on this connection */
    bool plain;                /* TLS was tried, and is not spoken there */
    const char *next, *asking; /* addresses, in --join */
    uint32_t round;            /* how often all of them were asked */
    char host[ADDRESS_HOST_BYTES];
    uint16_t port;
    uint32_t logged; /* lines that were, by their checksums */
    uint32_t log[JOIN_LINES_MAX];
    uint8_t memory[PEER_JOINED_BYTES];
};

static void ask_next(uv_timer_t *timer);

static void hang_up(struct join *join)
{
    if (join->connected)
        channel_close(&join->channel);
    join->connected = false;
    if (!join->ending && uv_timer_start(&join->timer, ask_next, PAUSE_MS, 0) != 0)
        UNREACHABLE();
}

void join_stop(struct join *join)
{
    if (join == nullptr || join->ending)
        return;
    join->ending = true;
    hang_up(join);
    uv_close((uv_handle_t *)&join->timer, nullptr);
}

static void log_waiting_for(struct join *join, const char *why)
{
    char line[ADDRESS_HOST_BYTES + TLS_TEXT_BYTES + 64];
    log_fields(line, sizeof(line), "address=%s:%u text=\"%s\"", join->host, join->port, why);
    uint32_t checksum = crc32c(0, bytes_of_text(line));
    for (uint32_t i = 0; i < join->logged; i++) {
        if (join->log[i] == checksum)
            return;
    }
    if (join->logged == JOIN_LINES_MAX)
        return;
    join->log[join->logged++] = checksum;
    log_event("join_waits", "%s", line);
}

/* OTHER: nobody answered. */
static void log_waiting(struct join *join, enum peer_refusal why)
{
    char text[TLS_TEXT_BYTES];
    snprintf(text, sizeof(text),
             "this node is not a member yet: on a host of the cluster, run `rollcallctl member add "
             "%" PRIu64 " %s`, or `member replace`",
             join->options.config->id, config_raft(join->options.config));
    log_waiting_for(join, why == PEER_REFUSAL_UNKNOWN_MEMBER ? text
                          : why == PEER_REFUSAL_OTHER        ? "nobody answers there"
                                                             : peer_refusal_at_caller(why));
}

static void distrust(struct join *join, const char *why)
{
    char text[TLS_TEXT_BYTES];
    snprintf(text, sizeof(text), "the TLS handshake failed: %.400s", why);
    log_waiting_for(join, text);
    hang_up(join);
}

static void take_members(struct join *join, const struct peer_members *said)
{
    struct members members;
    const struct join_options *options = &join->options;
    if (members_decode(said->members, &members) != 0 ||
        members_find(&members, (raft_node_id){options->config->id}) == nullptr) {
        log_waiting(join, PEER_REFUSAL_BROKE_RULES);
        hang_up(join);
        return;
    }
    join_stop(join);
    options->joined(options->context, &members, (raft_index){said->index});
}

static void take_answer(struct join *join, struct frame frame)
{
    struct peer_members members;
    enum peer_refusal why = PEER_REFUSAL_BROKE_RULES;
    if (peer_joined_decode(frame, &members) == 0) {
        take_members(join, &members);
        return;
    }
    if (peer_refused_decode(frame, &why) == 0 && why == PEER_REFUSAL_REMOVED) {
        join_stop(join);
        join->options.removed(join->options.context);
        return;
    }
    log_waiting(join, why);
    hang_up(join);
}

/* --- the connection --------------------------------------------------------------------------- */

static void ask(struct join *join)
{
    const struct config *config = join->options.config;
    uint8_t bytes[512 + MEMBER_ADDRESS_BYTES_MAX];
    struct writer out = writer_of(bytes, sizeof(bytes));
    const struct peer_join ask = {.version = PEER_VERSION,
                                  .cluster = bytes_of_text(config->cluster),
                                  .id = config->id,
                                  .disk = join->options.disk,
                                  .address = bytes_of_text(config_raft(config))};
    peer_join_frame(&out, &ask);
    join->asked = true;
    channel_say(&join->channel, writer_bytes(&out));
}

static const char no_node[] = "what answers there is no node: wanted is an address that a node has "
                              "as --raft";

/* Whoever answers is a node of this cluster, by its certificate; which one does not matter. */
static void ask_when_secure(struct join *join)
{
    const struct tls *tls = join->channel.tls;
    if (tls == nullptr || !tls_is_ready(tls) || join->asked)
        return;
    if (tls_names(tls, join->options.config->cluster, 0))
        ask(join);
    else
        distrust(join, "the certificate there does not name a node of this cluster");
}

static void on_received(struct channel *channel)
{
    struct join *join = CONTAINER_OF(channel, struct join, channel);
    struct frame frame;
    ask_when_secure(join);
    int result = join->connected ? frames_next(&channel->in, &frame) : 0;
    if (result == 1) {
        take_answer(join, frame);
    } else if (result < 0) {
        log_waiting_for(join, no_node);
        hang_up(join);
    }
}

static void on_ended(struct channel *channel, int error)
{
    struct join *join = CONTAINER_OF(channel, struct join, channel);
    bool optional = join->options.security->tls == PEERS_TLS_ACCEPT;
    if (optional && channel->tls != nullptr && !tls_is_ready(channel->tls) && error != UV_EPROTO) {
        /* The seed has no TLS and this node does not require it, so it asks again without. */
        join->plain = true;
        join->next = join->asking;
    } else if (error == UV_EPROTO || error == UV_EPROTONOSUPPORT)
        distrust(join, tls_why(channel->tls));
    else if (join->asked)
        log_waiting_for(join, "it ended the connection without an answer");
    if (join->connected)
        hang_up(join);
}

static void on_connected(struct channel *channel, int status)
{
    struct join *join = CONTAINER_OF(channel, struct join, channel);
    const struct peers_security *security = join->options.security;
    if (status != 0) {
        log_waiting(join, PEER_REFUSAL_OTHER);
        hang_up(join);
        return;
    }
    bool secure = security->tls != PEERS_TLS_OFF && !join->plain;
    join->plain = join->asked = false;
    if (!secure)
        ask(join);
    else if (channel_secure(channel, security->keys, TLS_CALLER) == 0)
        channel_pump(channel);
    else
        hang_up(join);
}

static const struct channel_hooks hooks = {
    .connected = on_connected,
    .received = on_received,
    .ended = on_ended,
};

static void on_late(uv_timer_t *timer)
{
    struct join *join = timer->data;
    log_waiting(join, PEER_REFUSAL_OTHER);
    hang_up(join);
}

/* A name may have several, and not all need lead to a node: another one each round. */
static const struct sockaddr *address_of_round(const struct addrinfo *found, uint32_t round)
{
    uint32_t count = 0;
    for (const struct addrinfo *at = found; at != nullptr; at = at->ai_next)
        count++;
    assert(count > 0);
    for (round %= count; round > 0; round--)
        found = found->ai_next;
    return found->ai_addr;
}

static void on_resolved(uv_getaddrinfo_t *resolve, int status, struct addrinfo *found)
{
    struct join *join = resolve->data;
    if (!join->ending && status != 0) {
        on_connected(&join->channel, status);
    } else if (!join->ending) {
        join->connected = true;
        channel_open(&join->channel, join->options.loop, UV_TCP, join->memory, sizeof(join->memory),
                     &hooks);
        if (uv_timer_start(&join->timer, on_late, PATIENCE_MS, 0) != 0)
            UNREACHABLE();
        channel_connect(&join->channel, address_of_round(found, join->round));
    }
    uv_freeaddrinfo(found);
}

/* The addresses were judged with the configuration. */
static void ask_next(uv_timer_t *timer)
{
    struct join *join = timer->data;
    if (*join->next == '\0') {
        join->next = join->options.config->join;
        join->round++;
    }
    join->asking = join->next;
    if (address_next(&join->next, join->host, &join->port) != 0)
        UNREACHABLE();
    join->resolve.data = join;
    if (address_resolve(join->options.loop, &join->resolve, join->host, join->port, on_resolved) !=
        0)
        hang_up(join);
}

struct join *join_start(const struct join_options *options)
{
    struct join *join = calloc(1, sizeof(*join));
    if (join == nullptr)
        return nullptr;
    join->options = *options;
    join->next = options->config->join;
    if (uv_timer_init(options->loop, &join->timer) != 0)
        UNREACHABLE();
    join->timer.data = join;
    ask_next(&join->timer);
    return join;
}
