/* Nodes over real sockets: who is let in, what is lost, and what comes back. */
#include "tests/unit/raft/node/net_rig.h"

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

Test(peers, hear_one_another_in_order)
{
    struct net *net = net_new();
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up == 1 && net->side[1].up == 1);
    cr_assert(peers_connected(net->side[0].peers, (raft_node_id){2}));
    for (uint64_t i = 1; i <= 1000; i++) {
        net_say(net, 0, i);
        net_say(net, 1, 2 * i);
    }
    WAIT_FOR(net, net->side[0].frames == 1000 && net->side[1].frames == 1000);
    for (uint64_t i = 1; i <= 1000; i++)
        must(net->side[1].frame[i - 1] == i && net->side[0].frame[i - 1] == 2 * i);
    cr_assert(eq(u32, net->side[0].lost + net->side[1].lost, 0));
    net_free(net);
}

Test(peers, find_one_another_again)
{
    struct net *net = net_new();
    net_open(net, 0, "a");
    net_turns(net, 100); /* it calls in vain */
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up == 1 && net->side[1].up == 1);
    net_close(net, 1);
    WAIT_FOR(net, net->side[0].lost >= 1);
    cr_assert(not(peers_connected(net->side[0].peers, (raft_node_id){2})));
    net_say(net, 0, 1); /* lost, and nobody minds */
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up == 2);
    net_say(net, 0, 2);
    WAIT_FOR(net, net->side[1].frames == 1);
    cr_assert(eq(u64, net->side[1].frame[0], 2));
    net_free(net);
}

Test(peers, hand_in_again_what_had_no_room)
{
    struct net *net = net_new();
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up == 1 && net->side[1].up == 1);
    net->side[1].refuse = 10;
    for (uint64_t i = 1; i <= 100; i++)
        net_say(net, 0, i);
    WAIT_FOR(net, net->side[1].frames == 100);
    for (uint64_t i = 1; i <= 100; i++)
        must(net->side[1].frame[i - 1] == i);
    net_free(net);
}

Test(peers, drop_who_makes_no_sense_and_let_it_come_back)
{
    struct net *net = net_new();
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up == 1 && net->side[1].up == 1);
    net->side[1].nonsense = true;
    net_say(net, 0, 1);
    WAIT_FOR(net, net->side[0].up == 2);
    net->side[1].nonsense = false;
    net_say(net, 0, 2);
    WAIT_FOR(net, net->side[1].frames == 1);
    cr_assert(eq(u64, net->side[1].frame[0], 2));
    net_free(net);
}

Test(peers, refuse_a_node_of_another_cluster)
{
    struct net *net = net_new();
    net_open(net, 0, "a");
    net_open(net, 1, "b");
    net_turns(net, 300);
    net_say(net, 0, 1);
    net_say(net, 1, 1);
    net_turns(net, 200);
    cr_assert(eq(u32, net->side[0].frames + net->side[1].frames, 0));
    net_free(net);
}

Test(peers, refuse_strangers)
{
    static const struct peer_hello rows[] = {
        {.version = PEER_VERSION + 1, .from = 2, .to = 1, FORMAT}, /* another version */
        {.version = PEER_VERSION, .from = 2, .to = 3, FORMAT},     /* it wants another node */
        {.version = PEER_VERSION, .from = 3, .to = 1, FORMAT},     /* no member */
        {.version = PEER_VERSION, .from = 1, .to = 1},             /* this node itself */
    };
    struct net *net = net_new();
    uint8_t bytes[PEER_CONTROL_BYTES_MAX];
    net_open(net, 0, "a");
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct writer out = writer_of(bytes, sizeof(bytes));
        struct peer_hello hello = rows[i];
        hello.cluster = bytes_of_text("a");
        peer_hello_frame(&out, &hello);
        cr_assert(net_is_refused(net, writer_bytes(&out)), "row %zu", i);
    }
    struct writer out = writer_of(bytes, sizeof(bytes));
    struct peer_control control = {.kind = PEER_LOG_POSITION, .log_position = {.term = 9}};
    peer_control_frame(&out, &control);
    cr_assert(net_is_refused(net, writer_bytes(&out)), "who does not greet");
    cr_assert(net_is_refused(net, bytes_of_text("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")));
    cr_assert(
        net_is_refused(net, bytes_of_text("\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff")));
    uint64_t from_ms = net_now_ms();
    int silent = net_call(net, bytes_of_text("x"));
    WAIT_FOR(net, net_is_closed(silent));
    cr_assert(ge(u64, net_now_ms() - from_ms, 1000), "it was given time");
    close(silent);
    net_free(net);
}

/* Keeps so many silent connections to node 1 open. */
static void crowd(struct net *net, int *fd, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (fd[i] >= 0 && !net_is_closed(fd[i]))
            continue;
        if (fd[i] >= 0)
            close(fd[i]);
        fd[i] = net_call(net, bytes_of_text("x"));
    }
}

Test(peers, hear_a_member_however_many_others_are_silent)
{
    enum { CROWD = 3 * PEERS_INLETS_MAX };
    struct net *net = net_new();
    int fd[CROWD];
    for (size_t i = 0; i < CROWD; i++)
        fd[i] = -1;
    net_open(net, 0, "a");
    for (size_t i = 0; i < CROWD; i += 16) {
        crowd(net, fd + i, 16);
        net_turns(net, 5);
    }
    uint32_t open = 0;
    for (size_t i = 0; i < CROWD; i++)
        open += !net_is_closed(fd[i]);
    cr_assert(le(u32, open, PEERS_SILENT_MAX + 1), "they are bounded");
    net_open(net, 1, "a");
    while (net->side[1].up == 0) { /* new ones all the time */
        crowd(net, fd, 16);
        net_turn(net);
    }
    net_say(net, 1, 5);
    WAIT_FOR(net, net->side[0].frames == 1);
    for (size_t i = 0; i < CROWD; i++)
        close(fd[i]);
    net_free(net);
}

static struct bytes hello_of(uint64_t from, const char *cluster, uint8_t *bytes, size_t size)
{
    struct writer out = writer_of(bytes, size);
    struct peer_hello hello = {
        .version = PEER_VERSION, .from = from, .to = 1, .cluster = bytes_of_text(cluster), FORMAT};
    peer_hello_frame(&out, &hello);
    return writer_bytes(&out);
}

/* What node 1 says to this caller before it closes. */
static enum peer_refusal refusal_of(struct net *net, struct bytes bytes)
{
    uint8_t in[PEERS_ADDRESSES_MAX * PEER_REFUSED_BYTES];
    size_t len = 0;
    struct frame frame;
    enum peer_refusal why;
    int fd = net_call(net, bytes);
    for (uint64_t from_ms = net_now_ms();;) {
        must(net_now_ms() - from_ms < patience_ms());
        net_turn(net);
        ssize_t got = recv(fd, in + len, sizeof(in) - len, MSG_DONTWAIT);
        if (got == 0)
            break;
        must(got > 0 || errno == EAGAIN);
        len += got > 0 ? (size_t)got : 0;
    }
    close(fd);
    must(frame_decode(bytes_of(in, len), &frame) == (int64_t)len);
    must(peer_refused_decode(frame, &why) == 0);
    return why;
}

Test(peers, tell_who_is_refused_why)
{
    uint8_t bytes[256];
    struct net *net = net_new();
    net_open(net, 0, "a");
    cr_assert(eq(int, refusal_of(net, hello_of(2, "b", bytes, sizeof(bytes))),
                 PEER_REFUSAL_OTHER_CLUSTER));
    cr_assert(eq(int, refusal_of(net, hello_of(3, "a", bytes, sizeof(bytes))),
                 PEER_REFUSAL_UNKNOWN_MEMBER));
    cr_assert(eq(int, refusal_of(net, hello_of(1, "a", bytes, sizeof(bytes))),
                 PEER_REFUSAL_DUPLICATE_ID));
    cr_assert(eq(u64, peers_measures(net->side[0].peers).refused_greetings, 3));
    cr_assert(eq(u64, peers_measures(net->side[0].peers).refused_frames, 0));
    net_free(net);
}

Test(peers, come_back_ever_more_seldom_where_they_are_refused)
{
    struct net *net = net_new();
    net_open(net, 0, "a");
    net_open(net, 1, "b");
    net_turns(net, 1500);
    WAIT_FOR(net, peers_measures(net->side[1].peers).refused_by > 0);
    uint64_t tries = peers_measures(net->side[1].peers).refused_by;
    cr_assert(lt(u64, tries, 14), "%llu", (unsigned long long)tries);
    cr_assert(eq(u32, net->side[0].up + net->side[1].up, 0), "nobody is connected");
    cr_assert(not(peers_connected(net->side[1].peers, (raft_node_id){1})));
    net_free(net);
}

Test(peers, are_not_cut_by_who_calls_in_their_name)
{
    uint8_t bytes[256];
    struct net *net = net_new();
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up == 1 && net->side[1].up == 1);
    for (uint64_t i = 1; i <= 20; i++) {
        cr_assert(eq(int, refusal_of(net, hello_of(2, "a", bytes, sizeof(bytes))),
                     PEER_REFUSAL_DUPLICATE_ID));
        net_say(net, 1, i);
    }
    WAIT_FOR(net, net->side[0].frames == 20);
    cr_assert(eq(u32, net->side[0].lost + net->side[1].lost, 0));
    cr_assert(eq(u32, net->side[0].up + net->side[1].up, 2));
    net_free(net);
}

/* A caller in node 2's name that is welcome, and is not node 2. */
static int call_as_2(struct net *net)
{
    uint8_t bytes[256];
    int fd = net_call(net, hello_of(2, "a", bytes, sizeof(bytes)));
    for (uint64_t from_ms = net_now_ms(); recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT) <= 0;) {
        must(net_now_ms() - from_ms < patience_ms());
        net_turn(net);
    }
    return fd;
}

Test(peers, hear_no_more_than_its_share_from_one_at_once)
{
    enum { FRAMES = 3000 };
    static uint8_t bytes[FRAMES * 96];
    struct writer out = writer_of(bytes, sizeof(bytes));
    struct peer_control control = {.kind = PEER_LOG_POSITION};
    struct net *net = net_new();
    net_open(net, 0, "a");
    int fd = call_as_2(net);
    for (uint32_t i = 0; i < FRAMES; i++)
        peer_control_frame(&out, &control);
    must(!out.bad && write(fd, bytes, writer_len(&out)) == (ssize_t)writer_len(&out));
    for (uint32_t heard = 0; heard < FRAMES; heard = net->side[0].frames) {
        net_turn(net);
        must(net->side[0].frames - heard <= 2 * PEERS_SHARE_FRAMES);
    }
    close(fd);
    net_free(net);
}

Test(peers, count_what_members_say_against_the_rules)
{
    uint8_t bytes[PEER_CONTROL_BYTES_MAX];
    struct writer out = writer_of(bytes, sizeof(bytes));
    struct peer_control control = {.kind = PEER_LOG_POSITION};
    struct net *net = net_new();
    net_open(net, 0, "a");
    net->side[0].nonsense = true;
    peer_control_frame(&out, &control);
    for (uint64_t i = 1; i <= 3; i++) {
        int fd = call_as_2(net);
        must(write(fd, bytes, writer_len(&out)) == (ssize_t)writer_len(&out));
        WAIT_FOR(net, peers_measures(net->side[0].peers).refused_frames == i);
        WAIT_FOR(net, net->side[0].lost == i);
        close(fd);
    }
    cr_assert(eq(u64, peers_measures(net->side[0].peers).refused_greetings, 0));
    net_free(net);
}

Test(peers, replace_a_connection_that_does_not_answer)
{
    uint8_t bytes[256];
    struct net *net = net_new();
    net_open(net, 0, "a");
    int older =
        net_call(net, hello_of(2, "a", bytes, sizeof(bytes))); /* of a machine that lost power */
    net_turns(net, 50);
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[1].up == 1 && net_is_closed(older));
    net_say(net, 1, 7);
    WAIT_FOR(net, net->side[0].frames == 1);
    cr_assert(eq(u32, net->side[1].up, 1));
    close(older);
    net_free(net);
}

Test(peers, try_every_address_of_a_name)
{
    struct net *net = net_new();
    char port[8];
    snprintf(port, sizeof(port), "%s", strrchr(net->side[0].address, ':') + 1);
    net_open(net, 0, "a");
    /* As a rule ::1 as well, where nobody listens. */
    snprintf(net->side[0].address, sizeof(net->side[0].address), "localhost:%s", port);
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[1].up == 1);
    net_free(net);
}

/* To a network namespace that is new. Returns false if that is not permitted: AppArmor on Ubuntu
 * lets a user create a namespace, but denies the capabilities in it. */
static bool give_address(const char *interface, const char *text)
{
    struct ifreq request = {.ifr_flags = 0};
    struct sockaddr_in *address = (struct sockaddr_in *)&request.ifr_addr;
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", interface);
    address->sin_family = AF_INET;
    must(inet_pton(AF_INET, text, &address->sin_addr) == 1);
    bool is_given = ioctl(fd, SIOCSIFADDR, &request) == 0;
    must(is_given || errno == EPERM || errno == EACCES);
    request.ifr_flags = IFF_UP;
    must(!is_given || ioctl(fd, SIOCSIFFLAGS, &request) == 0);
    close(fd);
    return is_given;
}

Test(peers, wait_for_an_address_that_the_machine_does_not_have_yet)
{
    if (unshare(CLONE_NEWNET) != 0 && unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0)
        cr_skip_test("no network namespaces here");
    if (!give_address("lo", "127.0.0.1")) /* without any address it may bind to all */
        cr_skip_test("this user may not configure a network namespace, as under AppArmor");
    struct net *net = net_new();
    for (int i = 0; i < 2; i++)
        snprintf(net->side[i].address, sizeof(net->side[i].address), "10.9.8.7:%d", 7001 + i);
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    net_turns(net, 300);
    cr_assert_not(peers_connected(net->side[0].peers, (raft_node_id){1}));
    must(give_address("lo:1", "10.9.8.7"));
    WAIT_FOR(net, net->side[0].up == 1 && net->side[1].up == 1);
    cr_assert(peers_connected(net->side[0].peers, (raft_node_id){1}));
    net_free(net);
}

Test(peers, wait_for_a_name_that_nobody_knows_yet)
{
    struct net *net = net_new();
    snprintf(net->side[0].address, sizeof(net->side[0].address), "nobody.invalid:7001");
    net_open(net, 0, "a");
    net_turns(net, 300);
    must(!peers_connected(net->side[0].peers, (raft_node_id){1}) && !net->side[0].unusable);
    net_free(net);
}

Test(peers, do_not_wait_for_an_address_that_somebody_else_has)
{
    struct net *net = net_new();
    net_open(net, 0, "a");
    struct peers_options options = {.loop = &net->loop, .node = 2, .cluster = "a"};
    options.listen = net->side[0].address;
    options.hooks = &net_hooks;
    options.context = &net->side[1];
    net->side[1].peers = peers_new(&options);
    cr_assert(eq(int, peers_start(net->side[1].peers), UV_EADDRINUSE));
    net_free(net);
}

Test(peers, end_what_was_removed)
{
    struct members members = members_of((raft_node_id[]){{1}, {2}}, 2);
    const struct raft_configuration without_2 = {.voters = 1, .voter = {{1}}};
    struct net *net = net_new();
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up == 1 && net->side[1].up == 1);
    members_change(&members, &without_2);
    net->side[0].members = &members;
    peers_update(net->side[0].peers, &members);
    WAIT_FOR(net, net->side[1].removed);
    cr_assert(not(peers_connected(net->side[0].peers, (raft_node_id){2})));
    net_free(net);
}

Test(peers, refuse_a_node_before_the_last_release_even_in_a_cluster_of_its_format)
{
    struct members members = members_of((raft_node_id[]){{1}, {2}}, 2);
    struct peer_hello hello = {.version = PEER_VERSION,
                               .from = 2,
                               .to = 1,
                               .cluster = bytes_of_text("a"),
                               .format_least = FORMAT_LIVE - 1,
                               .format_most = FORMAT_LIVE - 1};
    uint8_t bytes[PEER_CONTROL_BYTES_MAX];
    struct writer out = writer_of(bytes, sizeof(bytes));
    struct net *net = net_new();
    net_open(net, 0, "a");
    members.format = FORMAT_LIVE - 1;
    net->side[0].members = &members;
    peer_hello_frame(&out, &hello);
    cr_assert(eq(int, refusal_of(net, writer_bytes(&out)), PEER_REFUSAL_VERSION));
    net_free(net);
}

Test(peers, refuse_a_connected_node_when_the_format_rises_without_it)
{
    struct members members = members_of((raft_node_id[]){{1}, {2}}, 2);
    struct net *net = net_new();
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up == 1 && net->side[1].up == 1);
    members.format = FORMAT_NEWEST + 1;
    net->side[0].members = &members;
    peers_update(net->side[0].peers, &members);
    WAIT_FOR(net, !peers_connected(net->side[1].peers, (raft_node_id){1}));
    net_free(net);
}

Test(peers, follow_an_address)
{
    struct members members = members_of((raft_node_id[]){{1}, {2}}, 2);
    struct net *net = net_new();
    uint16_t elsewhere = port_reserve();
    net_open(net, 0, "a");
    net_turns(net, 50); /* it calls in vain, and would go on there */
    snprintf(net->side[1].address, sizeof(net->side[1].address), "127.0.0.1:%u", elsewhere);
    net_open(net, 1, "a");
    memcpy(members.member[1].address, net->side[1].address, sizeof(net->side[1].address));
    peers_update(net->side[0].peers, &members);
    WAIT_FOR(net, net->side[0].up == 1);
    net_free(net);
}

/* Nobody answers there: perhaps it is mistyped. */
Test(peers, go_on_at_the_former_address_until_the_new_one_answers)
{
    struct members members = members_of((raft_node_id[]){{1}, {2}}, 2);
    struct net *net = net_new();
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up == 1);
    snprintf(members.member[1].address, sizeof(members.member[1].address), "127.0.0.1:%u",
             port_reserve());
    peers_update(net->side[0].peers, &members);
    net_close(net, 1);
    WAIT_FOR(net, !peers_connected(net->side[0].peers, (raft_node_id){2}));
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up == 2);
    net_free(net);
}

/* One connection, one question, one answer. */
Test(peers, tell_a_new_node_who_the_members_are)
{
    uint8_t bytes[256];
    struct net *net = net_new();
    net_open(net, 0, "a");
    struct peer_join join = {
        .version = PEER_VERSION, .id = 4, .disk = 9, .cluster = bytes_of_text("a")};
    struct writer out = writer_of(bytes, sizeof(bytes));
    peer_join_frame(&out, &join);
    cr_assert(eq(int, refusal_of(net, writer_bytes(&out)), PEER_REFUSAL_UNKNOWN_MEMBER));
    net->side[0].joins = 4;
    int fd = net_call(net, writer_bytes(&out));
    uint8_t in[PEER_JOINED_BYTES];
    struct frame frame;
    struct peer_members members;
    ssize_t len = -1;
    WAIT_FOR(net, (len = recv(fd, in, sizeof(in), MSG_DONTWAIT)) > 0);
    must(frame_decode(bytes_of(in, (size_t)len), &frame) == len);
    must(peer_joined_decode(frame, &members) == 0 && members.index == 5);
    must(bytes_equal(members.members, bytes_of_text("members")));
    close(fd);
    net_free(net);
}

/* Node 1 lets in who knows a cluster while it knows none, and then learns of another one. */
Test(peers, refuse_who_turns_out_to_be_of_another_cluster)
{
    struct net *net = net_new();
    net->side[0].cluster.low = 0;
    net_open(net, 0, "a");
    net_open(net, 1, "a");
    WAIT_FOR(net, net->side[0].up == 1 && net->side[1].up == 1);
    net_say(net, 1, 1);
    WAIT_FOR(net, net->side[0].frames == 1);
    net->side[0].cluster.low = 8;
    net_say(net, 1, 2);
    WAIT_FOR(net, net->side[1].lost == 1);
    cr_assert(eq(u32, net->side[0].frames, 1));
    net_free(net);
}
