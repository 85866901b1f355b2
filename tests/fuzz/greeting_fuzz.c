/*
 * Whatever a stranger sends to the port between nodes, over a real socket: byte 0 chooses what the
 * node is content with (off, accept, require), byte 1 where the rest is cut in two. No input may
 * end the process, and without a certificate nothing is received in the name of a node.
 */
#include "app/ctl/ctl.h"
#include "raft/node/peers/peers.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define CHECK(condition)  \
    do {                  \
        if (!(condition)) \
            abort();      \
    } while (0)

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct side {
    struct peers_security security;
    struct peers *peers;
    uint16_t port;
    char address[32];
};

static uv_loop_t loop;
static struct side side[3]; /* by enum peers_tls */

static int received(void *context, raft_node_id from, struct frame frame)
{
    const struct side *at = context;
    (void)from, (void)frame;
    CHECK(at->security.tls != PEERS_TLS_REQUIRE);
    return 0;
}

static void heard(void *context, raft_node_id peer)
{
    (void)context, (void)peer;
}

static void unusable(void *context, int error)
{
    (void)context, (void)error;
    abort();
}

static struct record_identity identity(void *context)
{
    (void)context;
    return (struct record_identity){.cluster = {.low = 7}};
}

static const struct members *members(void *context)
{
    (void)context;
    return nullptr;
}

static void reads(void *context, raft_node_id peer, uint32_t format)
{
    (void)context, (void)peer, (void)format;
}

static enum peer_refusal joins(void *context, const struct peer_join *join,
                               struct peer_members *ret_members)
{
    const struct side *at = context;
    CHECK(at->security.tls != PEERS_TLS_REQUIRE);
    *ret_members = (struct peer_members){.index = join->id, .members = join->address};
    return join->id % 2 == 0 ? PEER_REFUSAL_UNKNOWN_MEMBER : 0;
}

static const struct peers_hooks hooks = {
    .received = received,
    .up = heard,
    .lost = heard,
    .removed = heard,
    .unusable = unusable,
    .identity = identity,
    .members = members,
    .reads = reads,
    .joins = joins,
};

static struct tls_keys *make_keys(void)
{
    char folder[] = "/tmp/rollcall-fuzz-XXXXXX", path[3][64], why[TLS_TEXT_BYTES];
    struct tls_keys *keys;
    CHECK(mkdtemp(folder) != nullptr);
    const struct ctl_arguments init = {.dir = folder, .cluster = "a"};
    const struct ctl_arguments issue = {.dir = folder, .word = {"1"}};
    CHECK(ctl_tls_init(&init) == CTL_DONE && ctl_tls_issue(&issue) == CTL_DONE);
    snprintf(path[0], sizeof(path[0]), "%s/node-1/node.crt", folder);
    snprintf(path[1], sizeof(path[1]), "%s/node-1/node.key", folder);
    snprintf(path[2], sizeof(path[2]), "%s/ca.crt", folder);
    const struct tls_files files = {path[0], path[1], path[2]};
    CHECK(tls_keys_load(&files, "a", 1, &keys, why) == 0);
    for (int i = 0; i < 3; i++)
        CHECK(unlink(path[i]) == 0);
    /* What is left of the folder is of no use to anybody. */
    return keys;
}

static uint16_t free_port(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof(address);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    CHECK(fd >= 0 && bind(fd, (struct sockaddr *)&address, len) == 0 &&
          getsockname(fd, (struct sockaddr *)&address, &len) == 0);
    close(fd);
    return ntohs(address.sin_port);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    (void)argc, (void)argv;
    CHECK(uv_loop_init(&loop) == 0);
    for (uint32_t i = 0; i < 3; i++) {
        struct side *at = &side[i];
        at->port = free_port();
        at->security = (struct peers_security){(enum peers_tls)i, i > 0 ? make_keys() : nullptr};
        snprintf(at->address, sizeof(at->address), "127.0.0.1:%u", at->port);
        const struct peers_options options = {.loop = &loop,
                                              .node = 1,
                                              .cluster = "a",
                                              .listen = at->address,
                                              .security = &at->security,
                                              .members = 1,
                                              .member = {{.id = {1}, .address = at->address}},
                                              .dead_ms = 1000,
                                              .hooks = &hooks,
                                              .context = at};
        at->peers = peers_new(&options);
        CHECK(at->peers != nullptr && peers_start(at->peers) == 0);
    }
    return 0;
}

static void turn(struct side *at)
{
    for (int i = 0; i < 3; i++)
        (void)uv_run(&loop, UV_RUN_NOWAIT);
    peers_resume(at->peers);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 2)
        return 0;
    struct side *at = &side[data[0] % 3];
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(at->port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const struct linger reset = {.l_onoff = 1}; /* ports would run out */
    size_t cut = data[1] < size - 2 ? data[1] : size - 2;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    CHECK(fd >= 0 && connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0 &&
          setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)) == 0);
    if (cut > 0)
        (void)send(fd, data + 2, cut, MSG_NOSIGNAL | MSG_DONTWAIT);
    turn(at);
    (void)send(fd, data + 2 + cut, size - 2 - cut, MSG_NOSIGNAL | MSG_DONTWAIT);
    turn(at);
    close(fd);
    turn(at);
    return 0;
}
