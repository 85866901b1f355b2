/* One call for a request, in CALL_VERSION_WORKER: what a WRITE shows, and when it is denied. */
#include "raft/core/state.h"
#include "raft/node/calls/workers_state.h"
#include "raft/replica/turn.h"
#include "tests/unit/raft/node/calls/workers_admin.h"

#include <stdio.h>

static struct workers_rig *rig;
static struct worker worker;

static struct users_command creation(struct scope scope)
{
    return (struct users_command){
        .scope = scope, .kind = USERS_CREATE, .create = {{.name = bytes_of_text("Ann")}}};
}

static void set_up(void)
{
    rig = workers_rig_new();
    worker = worker_connect(rig);
    worker_send(&worker, (struct call){.kind = CALL_HELLO, .hello = {CALL_VERSION_WORKER}});
    must(worker_expect(&worker, CALL_WELCOME).welcome.version == CALL_VERSION_WORKER);
    admin = worker_greeted(rig);
    add_directory(ACME);
    (void)add_token(SECRET, TOKEN_WRITE, 0);
}

static void tear_down(void)
{
    worker_close(&worker);
    worker_close(&admin);
    workers_rig_free(rig);
}

TestSuite(workers_writes, .init = set_up, .fini = tear_down, .timeout = 120);

/* Fails if the node has answered anything that was sent so far. */
static void expect_silence(void)
{
    for (int i = 0; i < 2; i++) { /* The first may overtake the lists of its turn. */
        worker_send(&worker, (struct call){.kind = CALL_STATUS, .status = {9999}});
        (void)worker_expect(&worker, CALL_STATUS_RESPONSE);
    }
}

static void expect_denial(enum denial denial)
{
    cr_assert(eq(int, worker_expect(&worker, CALL_DENIED).denied.denial, denial));
}

/* The number of the call is also its request id. */
static void write_showing(uint64_t call, struct scope scope, struct users_scim scim)
{
    static uint8_t store[USERS_ENTRY_BYTES_MAX];
    struct writer out = writer_of(store, sizeof(store));
    users_command_put(&out,
                      &(struct users_command){.scope = scope, .kind = USERS_SCIM, .scim = scim});
    struct call_write write = {
        call, request_id_of(1000000 + call), writer_bytes(&out), true, true, .actor = {0}};
    worker_send(&worker, (struct call){.kind = CALL_WRITE, .write = write});
}

static struct users_scim user_named(uint8_t verb, uint64_t id, const char *name)
{
    static char document[64];
    snprintf(document, sizeof(document), "{\"userName\":\"%s\"}", name);
    return (struct users_scim){
        .verb = verb, .type = ITEM_USER, .id = id, .change = bytes_of_text(document)};
}

static void expect_name(void)
{
    struct bytes name = worker_expect(&worker, CALL_GRANTED).granted.token.name;
    cr_assert(bytes_equal(name, bytes_of_text("okta")));
}

static bool shows(struct call_users users, const char *text)
{
    return users.last && memmem(users.users.at, users.users.len, text, strlen(text)) != nullptr;
}

Test(workers_writes, a_write_shows_its_own_version_with_or_without_budget)
{
    static const char *const names[] = {"ann", "bob", "cyd", "dee"};
    write_showing(100, OPEN, user_named(SCIM_CREATE, 0, "first"));
    (void)worker_expect(&worker, CALL_GRANTED);
    must(worker_expect(&worker, CALL_WRITTEN).written.more);
    cr_assert(shows(worker_expect(&worker, CALL_USERS).users, "first"));
    for (uint64_t round = 0; round < 2; round++) {
        rig->hold = true;
        for (uint64_t i = 0; i < 4; i++)
            write_showing(4 * round + i, BOUND, user_named(SCIM_REPLACE, 1, names[i]));
        expect_silence();
        uint64_t first = replica_view(rig->replica)->index + 1;
        while (replica_view(rig->replica)->index < first + 3) {
            workers_rig_turn(rig);
            rig->workers->bytes = round * WORKERS_TURN_BYTES;
            replica_turn(rig->replica);
        }
        must(TAILQ_EMPTY(&rig->workers->fair.turns) == (round == 0));
        struct call call;
        for (uint64_t i = 0; i < 4;) {
            must(worker_next(&worker, true, &call));
            if (call.kind == CALL_USERS)
                cr_assert(call.users.index == first + i && shows(call.users, names[i++]));
        }
    }
    write_showing(100, OPEN, user_named(SCIM_CREATE, 0, "first"));
    (void)worker_expect(&worker, CALL_GRANTED);
    must(worker_expect(&worker, CALL_WRITTEN).written.more);
    cr_assert(shows(worker_expect(&worker, CALL_USERS).users, "dee"),
              "A replay shows the present.");
}

/* Creates so many users, a multiple of 50, and returns the creation of a group of them. */
static struct users_scim group_of(uint64_t count)
{
    static uint8_t store[8192];
    struct writer members = writer_of(store, sizeof(store));
    put_u8(&members, MEMBERS_AMEND);
    for (uint64_t id = 1, previous = 0; id <= count; id++) {
        worker_command(&admin, id, ++requests, creation(OPEN));
        for (unsigned i = 0; id % 50 == 0 && i < 50; i++)
            (void)worker_expect(&admin, CALL_WRITTEN);
        member_change_put(&members, &previous,
                          (struct member_change){ref_of(ITEM_USER, id), false});
    }
    return (struct users_scim){SCIM_CREATE, ITEM_GROUP, 0,
                               bytes_of_text("{\"displayName\":\"all\"}"), writer_bytes(&members)};
}

static unsigned count_items(struct bytes chunk)
{
    unsigned count = 0;
    struct resource_item item;
    for (struct reader in = reader_of(chunk); reader_left(&in) > 0; count++)
        resource_item_get(&in, &item);
    return count;
}

Test(workers_writes, a_group_is_shown_with_all_its_members_or_is_denied)
{
    enum { MEMBERS = 2000 };
    struct users_scim group = group_of(MEMBERS);
    struct call_users chunk;
    unsigned items = 0;
    for (uint64_t call = 1; call <= 2; call++) { /* The second is a write of the same members. */
        write_showing(call, BOUND, group);
        expect_name();
        must(worker_expect(&worker, CALL_WRITTEN).written.more);
        must(!(chunk = worker_expect(&worker, CALL_USERS).users).last);
        items = count_items(chunk.users);
        group.verb = SCIM_REPLACE;
        group.id = 1;
    }
    must(run((struct users_command){.scope = OPEN, .kind = USERS_DELETE, .delete = {MEMBERS}})
             .kind == USERS_DONE);
    while (!chunk.last) {
        worker_send(&worker, (struct call){.kind = CALL_MORE, .more = {2}});
        chunk = worker_expect(&worker, CALL_USERS).users;
        items += count_items(chunk.users);
    }
    cr_assert(eq(uint, items, 1 + MEMBERS));
    must(run((struct users_command){.kind = USERS_REVOKE_TOKEN, .revoke_token = {1}}).kind ==
         USERS_DONE);
    worker_send(&worker, (struct call){.kind = CALL_MORE, .more = {1}});
    expect_denial(DENIAL_TOKEN);
}

Test(workers_writes, a_write_that_fails_or_is_dropped_shows_nothing)
{
    write_showing(1, BOUND, user_named(SCIM_REPLACE, 1, "ann"));
    expect_name();
    cr_assert(not(worker_expect(&worker, CALL_WRITTEN).written.more));
    rig->hold = true;
    write_showing(2, BOUND, user_named(SCIM_CREATE, 0, "ann"));
    worker_send(&worker, (struct call){.kind = CALL_DROP, .drop = {2}});
    expect_silence();
    rig->hold = false;
    expect_name();
    cr_assert(not(worker_expect(&worker, CALL_WRITTEN).written.more));
    expect_silence();
    cr_assert(workers_socket_idle(&rig->socket));
}

Test(workers_writes, a_write_without_an_authorize_is_denied_before_it_is_proposed)
{
    struct scope expired = {ACME, bytes_of_text("the hash of a token that expired")};
    (void)add_token(expired.token, TOKEN_WRITE, UINT64_C(1600000000000));
    add_directory(bytes_of_text("other"));
    uint64_t index = replica_view(rig->replica)->index;
    write_showing(1, expired, user_named(SCIM_CREATE, 0, "ann"));
    expect_denial(DENIAL_TOKEN);
    write_showing(2, (struct scope){bytes_of_text("other"), SECRET},
                  user_named(SCIM_CREATE, 0, "ann"));
    struct call_denied denied = worker_expect(&worker, CALL_DENIED).denied;
    cr_assert(denied.denial == DENIAL_DIRECTORY && bytes_equal(denied.name, bytes_of_text("okta")));
    cr_assert(eq(u64, replica_view(rig->replica)->index, index));
}

Test(workers_writes, a_node_without_a_leader_replays_no_write_for_a_token)
{
    must(run(creation(BOUND)).kind == USERS_CREATED);
    rig->hold = true;
    rig->replica->raft->diverged = true;
    expect_silence();
    rig->workers->ready_ms -= WORKERS_LEADERLESS_MS;
    worker_command(&worker, 1, requests, creation(BOUND));
    expect_silence();
    rig->replica->raft->diverged = false;
    rig->hold = false;
    expect_name();
    (void)worker_expect(&worker, CALL_WRITTEN);
}

Test(workers_writes, a_flood_of_invalid_tokens_gets_no_write_refused)
{
    enum { FLOOD = 4000 };
    struct scope invalid = {ACME, bytes_of_text("an unknown token's hash of 32 B.")};
    rig->hold = true;
    for (uint64_t i = 0; i < FLOOD + WORKERS_REQUESTS_MAX; i++)
        worker_command(&worker, i, 1000 + i, creation(i < FLOOD ? invalid : BOUND));
    expect_silence();
    rig->hold = false;
    struct call call;
    for (unsigned written = 0; written < WORKERS_REQUESTS_MAX; written += call.kind == CALL_WRITTEN)
        must(worker_next(&worker, true, &call) && call.kind != CALL_REFUSED);
}
