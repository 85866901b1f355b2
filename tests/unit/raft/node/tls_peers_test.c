/* TLS between nodes over sockets: who is let in, who is not, and new certificates. */
#include "raft/node/peers/address.h"
#include "raft/node/peers/join.h"
#include "raft/node/peers/peers_state.h"
#include "tests/unit/raft/node/certificates.h"
#include "tests/unit/raft/node/net_rig.h"

#include <arpa/inet.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static struct net *secure_net(struct folder folder, enum peers_tls one, enum peers_tls two)
{
    struct net *net = net_new();
    net->side[0].security = (struct peers_security){one, keys_of(folder, 1)};
    net->side[1].security = (struct peers_security){two, keys_of(folder, 2)};
    return net;
}

static void expect_talk(struct net *net)
{
    WAIT_FOR(net, net->side[0].up >= 1 && net->side[1].up >= 1);
    for (uint64_t i = 1; i <= 1000; i++) {
        net_say(net, 0, i);
        net_say(net, 1, 2 * i);
    }
    WAIT_FOR(net, net->side[0].frames == 1000 && net->side[1].frames == 1000);
    for (uint64_t i = 1; i <= 1000; i++)
        must(net->side[1].frame[i - 1] == i && net->side[0].frame[i - 1] == 2 * i);
}

Test(tls, nodes_find_one_another_whatever_they_are_content_with)
{
    static const struct {
        enum peers_tls one, two;
        uint32_t secure; /* connections of node 1, in both directions */
    } rows[] = {
        {PEERS_TLS_REQUIRE, PEERS_TLS_REQUIRE, 2}, {PEERS_TLS_ACCEPT, PEERS_TLS_ACCEPT, 2},
        {PEERS_TLS_ACCEPT, PEERS_TLS_REQUIRE, 2},  {PEERS_TLS_ACCEPT, PEERS_TLS_OFF, 0},
        {PEERS_TLS_OFF, PEERS_TLS_OFF, 0},
    };
    struct folder folder = folder_new();
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct net *net = secure_net(folder, rows[i].one, rows[i].two);
        net_open(net, 0, "a");
        net_open(net, 1, "a");
        expect_talk(net);
        struct peers_measures measures = peers_measures(net->side[0].peers);
        cr_expect(eq(u32, measures.tls_connections, rows[i].secure), "row %zu", i);
        cr_expect(eq(u32, measures.plain_connections, 2 - rows[i].secure), "row %zu", i);
        net_free(net);
    }
    folder_free(folder);
}

Test(tls, a_node_that_requires_it_takes_nothing_else)
{
    struct folder folder = folder_new();
    struct net *net = secure_net(folder, PEERS_TLS_REQUIRE, PEERS_TLS_OFF);
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    WAIT_FOR(net, peers_measures(net->side[0].peers).refused_greetings > 0 &&
                      peers_measures(net->side[1].peers).refused_greetings > 0);
    net_turns(net, 200);
    cr_assert(eq(u32, net->side[0].up + net->side[1].up, 0));
    net_free(net);
    folder_free(folder);
}

Test(tls, a_certificate_of_another_node_or_cluster_is_no_good)
{
    struct folder folder = folder_new(), other = folder_new();
    for (int i = 0; i < 2; i++) {
        struct net *net = secure_net(folder, PEERS_TLS_REQUIRE, PEERS_TLS_REQUIRE);
        tls_keys_free(net->side[1].security.keys);
        /* Right authority, wrong node; right node, wrong authority. */
        net->side[1].security.keys = i == 0 ? keys_of(folder, 3) : keys_of(other, 2);
        net_open(net, 0, "a");
        net_open(net, 1, "a");
        WAIT_FOR(net, peers_measures(net->side[0].peers).refused_greetings > 0 || i == 1);
        net_turns(net, 300);
        cr_assert(eq(u32, net->side[0].up + net->side[1].up, 0));
        net_free(net);
    }
    folder_free(folder);
    folder_free(other);
}

Test(tls, new_certificates_are_shown_on_new_connections_and_nobody_is_lost)
{
    struct folder folder = folder_new();
    struct net *net = secure_net(folder, PEERS_TLS_REQUIRE, PEERS_TLS_REQUIRE);
    net->dead_ms = patience_ms();
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up == 1 && net->side[1].up == 1);
    tls_keys_free(net->side[0].security.keys);
    net->side[0].security.keys = keys_of(folder, 1);
    peers_renew(net->side[0].peers);
    WAIT_FOR(net, net->side[0].up == 2);
    cr_assert(eq(u32, net->side[1].lost, 0), "who is called knows that it goes on");
    cr_assert(eq(u32, net->side[1].up, 1));
    net_say(net, 0, 7);
    WAIT_FOR(net, net->side[1].frames == 1);
    net_free(net);
    folder_free(folder);
}

/* The first record of a handshake that never goes on. */
static struct bytes half_a_handshake(struct tls_keys *keys)
{
    static uint8_t bytes[4096];
    uint8_t byte;
    struct tls *caller = tls_new(keys, TLS_CALLER);
    must(tls_read(caller, &byte, 1) == 0);
    struct bytes out = tls_output(caller);
    must(out.len < sizeof(bytes));
    memcpy(bytes, out.at, out.len);
    tls_free(caller);
    return bytes_of(bytes, out.len);
}

/* Reads what was answered. */
static bool is_over(int fd)
{
    char answer[4096];
    ssize_t len;
    while ((len = recv(fd, answer, sizeof(answer), MSG_DONTWAIT)) > 0)
        ;
    return len == 0 || errno != EAGAIN;
}

Test(tls, a_thousand_half_open_handshakes_keep_nobody_out, .description = "slow")
{
    enum { CROWD = 1000 };
    struct folder folder = folder_new();
    struct net *net = secure_net(folder, PEERS_TLS_REQUIRE, PEERS_TLS_REQUIRE);
    struct bytes half = half_a_handshake(net->side[1].security.keys);
    static int fd[CROWD];
    net_open(net, 0, "a");
    for (size_t i = 0; i < CROWD; i++) {
        fd[i] = net_call(net, half);
        if (i % 16 == 0)
            net_turn(net);
    }
    net_turns(net, 20);
    uint32_t open = 0;
    for (size_t i = 0; i < CROWD; i++)
        open += !is_over(fd[i]);
    cr_expect(le(u32, open, PEERS_SILENT_MAX + 1), "they are bounded");
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[1].up == 1);
    net_say(net, 1, 5);
    WAIT_FOR(net, net->side[0].frames == 1);
    for (size_t i = 0; i < CROWD; i++)
        close(fd[i]);
    net_free(net);
    folder_free(folder);
}

/* --- callers that are no good ----------------------------------------------------------------- */

/* Somebody calls node 1 by hand, in TLS, and greets. Returns the kind of the answer; 0: none. */
static uint16_t answer_to(struct net *net, const struct tls_keys *keys,
                          const struct peer_hello *hello)
{
    uint8_t said[PEER_CONTROL_BYTES_MAX], came[4096], got[512];
    struct writer out = writer_of(said, sizeof(said));
    struct frame frame = {.kind = 0};
    struct tls *tls = tls_new(keys, TLS_CALLER);
    int fd = net_call(net, (struct bytes){.len = 0});
    bool greeted = false;
    int64_t len;
    peer_hello_frame(&out, hello);
    while ((len = tls_read(tls, got, sizeof(got))) == 0) {
        if (!greeted && tls_is_ready(tls)) {
            greeted = true;
            must(tls_write(tls, writer_bytes(&out)) == 0);
        }
        struct bytes next = tls_output(tls);
        must(write(fd, next.at, next.len) == (ssize_t)next.len);
        tls_sent(tls);
        net_turn(net);
        ssize_t more = recv(fd, came, sizeof(came), MSG_DONTWAIT);
        if (more == 0 || (more < 0 && errno != EAGAIN))
            break;
        must(tls_put(tls, bytes_of(came, more > 0 ? (size_t)more : 0)) == 0);
    }
    must(len <= 0 || frame_decode(bytes_of(got, (size_t)len), &frame) > 0);
    tls_free(tls);
    close(fd);
    return frame.kind;
}

Test(tls, a_node_that_was_removed_cannot_come_back_as_nobody)
{
    struct folder folder = folder_new();
    struct net *net = secure_net(folder, PEERS_TLS_REQUIRE, PEERS_TLS_REQUIRE);
    struct tls_keys *third = keys_of(folder, 3);
    struct members members = members_of((raft_node_id[]){{1}, {2}}, 2);
    struct peer_hello hello = {
        .version = PEER_VERSION, .to = 1, .cluster = bytes_of_text("a"), .cluster_low = 7, FORMAT};
    members.retired = 1;
    members.retired_id[0] = 3;
    net->side[0].members = &members;
    net_open(net, 0, "a");
    for (hello.from = 0; hello.from <= 3; hello.from++)
        cr_expect(eq(u16, answer_to(net, third, &hello), PEER_REFUSED), "as %" PRIu64, hello.from);
    tls_keys_free(third);
    net_free(net);
    folder_free(folder);
}

/* --- renewal ---------------------------------------------------------------------------------- */

static void renew(struct net *net, uint32_t i, struct tls_keys *keys)
{
    tls_keys_free(net->side[i].security.keys);
    net->side[i].security.keys = keys;
    peers_renew(net->side[i].peers);
}

/* Many frames at a time: net_say's. */
static void say_many(struct net *net, uint32_t count)
{
    static uint8_t bytes[1u << 20];
    struct writer out = writer_of(bytes, sizeof(bytes));
    struct peer_control control = {.kind = PEER_LOG_POSITION, .log_position = {.term = 1}};
    struct network *network = peers_network(net->side[0].peers);
    for (uint32_t i = 0; i < count; i++)
        peer_control_frame(&out, &control);
    network->send(network, (raft_node_id){2}, writer_bytes(&out));
    network->flush(network);
}

/* Node 2 is slow to take what node 1 has said, and node 1 renews meanwhile. */
static void expect_all_heard_across_renewal(bool fills_sockets)
{
    enum { MANY = 10000, BACKLOG_BYTES = 12 << 20 }; /* more than a socket grows by */
    struct folder folder = folder_new();
    struct net *net = secure_net(folder, PEERS_TLS_REQUIRE, PEERS_TLS_REQUIRE);
    const raft_node_id two = {2};
    uint32_t said = 0, heard = 0;
    net->dead_ms = patience_ms();
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up == 1 && net->side[1].up == 1);
    net->side[1].refuse = UINT32_MAX;
    do {
        say_many(net, MANY);
        said += MANY;
    } while (fills_sockets && peers_unsent_bytes(net->side[0].peers, two) < BACKLOG_BYTES);
    renew(net, 0, keys_of(folder, 1));
    net_turns(net, 300);
    if (fills_sockets)
        cr_expect(peers_connected(net->side[0].peers, two), "the backlog goes first");
    for (net->side[1].refuse = 0; heard < said && net->side[1].lost == 0; net_turn(net)) {
        heard += net->side[1].frames;
        net->side[1].frames = 0;
    }
    cr_expect(eq(u32, heard, said));
    WAIT_FOR(net, net->side[0].up == 2);
    cr_expect(eq(u32, net->side[1].lost, 0));
    net_free(net);
    folder_free(folder);
}

Test(tls, renewal_loses_nothing_that_waits_to_be_sent)
{
    expect_all_heard_across_renewal(true);
}

Test(tls, renewal_loses_nothing_that_the_kernel_still_holds)
{
    expect_all_heard_across_renewal(false);
}

Test(tls, renewal_does_not_wait_forever_for_a_node_that_reads_nothing, .description = "slow")
{
    struct folder folder = folder_new();
    struct net *net = secure_net(folder, PEERS_TLS_REQUIRE, PEERS_TLS_REQUIRE);
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up == 1 && net->side[1].up == 1);
    net->side[1].refuse = UINT32_MAX;
    net_say(net, 0, 7);
    renew(net, 0, keys_of(folder, 1));
    WAIT_FOR(net, net->side[0].lost == 1);
    net->side[1].refuse = 0;
    WAIT_FOR(net, net->side[0].up == 2);
    net_free(net);
    folder_free(folder);
}

/* A third node, beside the two of the rig. */
static void open_third(struct net *net, struct side *third)
{
    struct members members = members_of((raft_node_id[]){{1}, {2}, {3}}, 3);
    snprintf(third->address, sizeof(third->address), "127.0.0.1:%u", port_reserve());
    third->node = 3;
    third->cluster.low = 7;
    const struct peers_options options = {
        .loop = &net->loop,
        .node = 3,
        .cluster = "a",
        .listen = third->address,
        .members = 2,
        .member = {{.id = {1}, .address = net->side[0].address}, {.id = {3}, third->address}},
        .security = &third->security,
        .dead_ms = net->dead_ms,
        .hooks = &net_hooks,
        .context = third,
    };
    third->peers = peers_new(&options);
    must(third->peers != nullptr && peers_start(third->peers) == 0);
    memcpy(members.member[0].address, net->side[0].address, sizeof(net->side[0].address));
    memcpy(members.member[1].address, net->side[1].address, sizeof(net->side[1].address));
    memcpy(members.member[2].address, third->address, sizeof(third->address));
    peers_update(net->side[0].peers, &members);
}

static void close_third(struct net *net, struct side *third)
{
    peers_close(third->peers);
    net_turns(net, 20);
    peers_free(third->peers);
    tls_keys_free(third->security.keys);
}

Test(tls, renewal_keeps_other_connections_until_the_new_certificate_was_tried,
     .description = "slow")
{
    struct folder folder = folder_new();
    struct net *net = secure_net(folder, PEERS_TLS_REQUIRE, PEERS_TLS_REQUIRE);
    struct side third = {.security = {PEERS_TLS_REQUIRE, keys_of(folder, 3)}};
    net->dead_ms = patience_ms();
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    open_third(net, &third);
    WAIT_FOR(net, net->side[0].up == 2 && net->side[1].up == 1 && third.up == 1);
    net->side[1].refuse = UINT32_MAX;
    net_say(net, 0, 7);
    renew(net, 0, keys_of(folder, 1));
    net_turns(net, PEERS_RENEW_PATIENCE_MS + 500);
    cr_expect(eq(u32, net->side[0].lost, 0));
    net->side[1].refuse = 0;
    WAIT_FOR(net, net->side[0].up == 4);
    close_third(net, &third);
    net_free(net);
    folder_free(folder);
}

/* The node's host has the authority of another folder, too. */
static void trust_too(struct folder folder, int node, struct folder other)
{
    struct host_files host;
    char bytes[4096];
    files_of(folder, node, &host);
    FILE *in = fopen(path_in(other, "ca.crt"), "re"), *out = fopen(host.files.authorities, "ae");
    must(in != nullptr && out != nullptr);
    size_t len = fread(bytes, 1, sizeof(bytes), in);
    must(fwrite(bytes, 1, len, out) == len && fclose(in) == 0 && fclose(out) == 0);
}

Test(tls, a_certificate_that_others_refuse_costs_one_connection_however_often_it_is_loaded,
     .description = "slow")
{
    struct folder folder = folder_new(), other = folder_new();
    struct net *net = secure_net(folder, PEERS_TLS_REQUIRE, PEERS_TLS_REQUIRE);
    struct side third = {.security = {PEERS_TLS_REQUIRE, keys_of(folder, 3)}};
    trust_too(other, 1, folder);
    net->dead_ms = patience_ms();
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    open_third(net, &third);
    WAIT_FOR(net, net->side[0].up == 2 && net->side[1].up == 1 && third.up == 1);
    for (int i = 0; i < 3; i++) {
        renew(net, 0, keys_of(other, 1));
        WAIT_FOR(net, net->side[0].lost > 0);
        net_turns(net, 300);
        cr_expect(eq(u32, net->side[0].lost, 1), "after %d", i + 1);
    }
    renew(net, 0, keys_of(folder, 1));
    WAIT_FOR(net, net->side[0].up == 4);
    close_third(net, &third);
    net_free(net);
    folder_free(folder);
    folder_free(other);
}

Test(tls, an_authority_that_is_retired_ends_the_connections_of_its_certificates)
{
    struct folder folder = folder_new(), other = folder_new();
    struct net *net = secure_net(folder, PEERS_TLS_REQUIRE, PEERS_TLS_REQUIRE);
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up == 1 && net->side[1].up == 1);
    trust_too(other, 1, folder);
    renew(net, 0, keys_of(other, 1));
    net_say(net, 1, 7);
    WAIT_FOR(net, net->side[0].frames == 1);
    cr_expect(eq(u32, net->side[1].lost, 0), "both are trusted");
    copy_file(other, "ca.crt", "node-1/ca.crt");
    renew(net, 0, keys_of(other, 1));
    WAIT_FOR(net, net->side[1].lost == 1);
    net_turns(net, 100);
    net_say(net, 1, 8);
    net_turns(net, 100);
    cr_expect(eq(u32, net->side[0].frames, 1));
    net_free(net);
    folder_free(folder);
    folder_free(other);
}

/* Somebody on another host, who begins a handshake. */
static int call_from_elsewhere(struct net *net, struct bytes half)
{
    char host[ADDRESS_HOST_BYTES];
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct sockaddr_in from = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK + 1)}};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    must(address_read(net->side[0].address, host, &to.sin_port) == 0);
    to.sin_port = htons(to.sin_port);
    must(fd >= 0 && bind(fd, (struct sockaddr *)&from, sizeof(from)) == 0);
    must(connect(fd, (struct sockaddr *)&to, sizeof(to)) == 0);
    must(write(fd, half.at, half.len) == (ssize_t)half.len);
    return fd;
}

/*
 * Each turn as many call as wait for the node at most, and the strangers may begin handshakes anew.
 * On a slow machine these take seconds, so the member's handshake has no deadline at either end.
 */
Test(tls, a_flood_of_handshakes_from_elsewhere_keeps_no_member_out)
{
    enum { FLOOD = 60, FLOOD_MS = 10000, FLOOD_TURNS = 50 };
    struct folder folder = folder_new();
    struct net *net = secure_net(folder, PEERS_TLS_REQUIRE, PEERS_TLS_REQUIRE);
    struct bytes half = half_a_handshake(net->side[1].security.keys);
    int fd[FLOOD];
    net->dead_ms = patience_ms();
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    must(uv_timer_stop(&net->side[0].peers->tick) == 0);
    for (uint64_t from_ms = net_now_ms(), turn = 0; net->side[1].up == 0; turn++) {
        must(net_now_ms() - from_ms < FLOOD_MS || turn < FLOOD_TURNS);
        net->side[0].peers->foreign_handshakes = 0;
        for (size_t i = 0; i < FLOOD; i++)
            fd[i] = call_from_elsewhere(net, half);
        net_turn(net);
        for (size_t i = 0; i < FLOOD; i++)
            close(fd[i]);
    }
    net_free(net);
    folder_free(folder);
}

/* Returns true if the node answers the handshake, false if it closes the connection. */
static bool is_answered(struct net *net, int fd)
{
    char byte;
    ssize_t len;
    WAIT_FOR(net, (len = recv(fd, &byte, 1, MSG_DONTWAIT)) >= 0 || errno != EAGAIN);
    close(fd);
    return len > 0;
}

/* The test stops the node's timer and ticks by hand, so the speed of the machine does not count. */
Test(tls, strangers_begin_a_bounded_number_of_handshakes_between_two_ticks)
{
    struct folder folder = folder_new();
    struct net *net = secure_net(folder, PEERS_TLS_REQUIRE, PEERS_TLS_REQUIRE);
    struct bytes half = half_a_handshake(net->side[1].security.keys);
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up >= 1);
    must(uv_timer_stop(&net->side[0].peers->tick) == 0);
    for (int tick = 0; tick < 2; tick++) {
        for (uint32_t i = 0; i < PEERS_FOREIGN_HANDSHAKES_MAX + 4; i++)
            cr_assert_eq(is_answered(net, call_from_elsewhere(net, half)),
                         i < PEERS_FOREIGN_HANDSHAKES_MAX, "handshake %" PRIu32, i + 1);
        cr_assert(is_answered(net, net_call(net, half)), "a member's address is not limited");
        inlets_tick(net->side[0].peers);
    }
    net_free(net);
    folder_free(folder);
}

/* How often the file has the text. */
static uint32_t count_of(FILE *file, const char *text)
{
    static char all[65536];
    uint32_t count = 0;
    rewind(file);
    all[fread(all, 1, sizeof(all) - 1, file)] = '\0';
    for (const char *at = all; (at = strstr(at, text)) != nullptr; at++)
        count++;
    return count;
}

/* Node 3 asks two nodes in turn, and neither is any good. */
Test(tls, who_is_to_join_says_each_reason_once, .description = "slow")
{
    struct folder folder = folder_new(), other = folder_new();
    struct net *net = secure_net(other, PEERS_TLS_REQUIRE, PEERS_TLS_OFF);
    const struct peers_security security = {PEERS_TLS_REQUIRE, keys_of(folder, 3)};
    const struct members second = members_of((raft_node_id[]){{2}}, 1);
    char both[sizeof(net->side[0].address) * 2];
    FILE *log = tmpfile();
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    peers_update(net->side[1].peers, &second); /* so that nobody else calls the first */
    snprintf(both, sizeof(both), "%s,%s", net->side[0].address, net->side[1].address);
    const struct config config = {.id = 3, .cluster = "a", .raft = "127.0.0.1:1", .join = both};
    must(log != nullptr && dup2(fileno(log), STDERR_FILENO) == STDERR_FILENO);
    struct join *join = join_start(
        &(struct join_options){.loop = &net->loop, .config = &config, .security = &security});
    uint64_t before = peers_measures(net->side[0].peers).refused_greetings;
    WAIT_FOR(net, peers_measures(net->side[0].peers).refused_greetings >= before + 3);
    for (uint32_t i = 0; i < 2; i++) {
        char line[128];
        snprintf(line, sizeof(line), "join_waits address=%s text=\"the TLS handshake failed",
                 net->side[i].address);
        cr_expect(eq(u32, count_of(log, line), 1), "%s", line);
    }
    join_stop(join);
    net_free(net);
    free(join);
    tls_keys_free(security.keys);
    folder_free(folder);
    folder_free(other);
}
