/* Directories and replicated tokens over the workers' socket: access, limits and turns. */
#include "raft/core/state.h"
#include "raft/directory/protocol/program.h"
#include "raft/directory/store/store_private.h"
#include "raft/node/calls/workers_state.h"
#include "raft/replica/turn.h"
#include "tests/unit/raft/node/calls/workers_admin.h"
#include "tests/patience.h"

static struct workers_rig *rig;
static struct worker worker;
static uint64_t token_id;

static void remove_acme(void)
{
    struct users_command command = {.kind = USERS_REMOVE_DIRECTORY, .remove_directory = {ACME}};
    released_upgrade(&command); /* as a worker sends it */
    must(run(command).kind == USERS_DONE);
}

static void revoke_token(void)
{
    struct users_command command = {.kind = USERS_REVOKE_TOKEN, .revoke_token = {token_id}};
    released_upgrade(&command); /* as a worker sends it */
    must(run(command).kind == USERS_DONE);
}

/* The names are so long that 70 users need more than one chunk. */
static struct users_command creation(struct scope scope)
{
    static uint8_t name[USER_NAME_BYTES_MAX];
    memset(name, 'n', sizeof(name));
    return (struct users_command){
        .scope = scope, .kind = USERS_CREATE, .create = {{.name = bytes_of(name, sizeof(name))}}};
}

static void fill(struct scope scope, unsigned users)
{
    for (unsigned i = 0; i < users; i++)
        must(run(creation(scope)).kind == USERS_CREATED);
}

static void set_up(void)
{
    rig = workers_rig_new();
    worker = worker_greeted(rig);
    admin = worker_greeted(rig);
    add_directory(ACME);
    token_id = add_token(SECRET, TOKEN_WRITE, 0);
}

static void tear_down(void)
{
    worker_close(&worker);
    worker_close(&admin);
    workers_rig_free(rig);
}

TestSuite(workers_directories, .init = set_up, .fini = tear_down, .timeout = 120);

static void list(uint64_t call, struct scope scope, uint32_t limit)
{
    struct call_list ask = {
        .call = call, .consistency = CALL_STALE, .limit = limit, .scope = scope};
    worker_send(&worker, (struct call){.kind = CALL_LIST, .list = ask});
}

static void follow(struct worker *from, struct call_follow ask)
{
    worker_send(from, (struct call){.kind = CALL_FOLLOW, .follow = ask});
}

static void await_change(uint64_t call, struct scope scope)
{
    uint64_t after = replica_view(rig->replica)->index;
    follow(&worker,
           (struct call_follow){.call = call, .after = after, .wait_ms = 60000, .scope = scope});
}

static void authorize(struct scope scope, enum token_role role)
{
    struct call_authorize ask = {.call = 1, .role = (uint8_t)role, .scope = scope};
    worker_send(&worker, (struct call){.kind = CALL_AUTHORIZE, .authorize = ask});
}

static void more(uint64_t call)
{
    worker_send(&worker, (struct call){.kind = CALL_MORE, .more = {call}});
}

static void drop(uint64_t call)
{
    worker_send(&worker, (struct call){.kind = CALL_DROP, .drop = {call}});
}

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

static void expect_limit(void)
{
    cr_assert(eq(int, worker_expect(&worker, CALL_REFUSED).refused.reason, CALL_LIMIT));
}

static bool has_metric(const char *line)
{
    worker_send(&admin, (struct call){.kind = CALL_METRICS, .metrics = {1}});
    struct bytes text = worker_expect(&admin, CALL_METRICS_RESPONSE).metrics_response.text;
    return memmem(text.at, text.len, line, strlen(line)) != nullptr;
}

/* Returns the call 3, which lists the objects that match. It is valid until the test ends. */
static struct call_list objects_like(struct admin_object like)
{
    static uint8_t store[256];
    static size_t used;
    struct writer out = writer_of(store + used, sizeof(store) - used);
    put_admin_object(&out, like);
    must(!out.bad);
    used += writer_len(&out);
    return (struct call_list){.call = 3, .by = CALL_BY_FIELDS, .text = writer_bytes(&out)};
}

static struct call_list directories_named(struct bytes name)
{
    struct admin_object like = admin_empty(ADMIN_DIRECTORY);
    like.directory.name = name;
    return objects_like(like);
}

Test(workers_directories, a_token_is_granted_its_own_directory_and_role)
{
    authorize(BOUND, TOKEN_WRITE);
    cr_assert(eq(u64, worker_expect(&worker, CALL_GRANTED).granted.token.id, token_id));
    authorize(BOUND, TOKEN_ADMIN);
    expect_denial(DENIAL_ROLE);
    authorize((struct scope){.token = SECRET}, TOKEN_READ);
    expect_denial(DENIAL_DIRECTORY);
    list(2, (struct scope){.token = SECRET}, 0);
    expect_denial(DENIAL_DIRECTORY);
    struct call_list tokens = objects_like(admin_empty(ADMIN_TOKEN));
    tokens.scope.token = SECRET;
    worker_send(&worker, (struct call){.kind = CALL_LIST, .list = tokens});
    expect_denial(DENIAL_ROLE);
    cr_assert(has_metric("\nrollcall_denied_calls_total 4\n"));
    cr_assert(has_metric("\nrollcall_tokens 1\n") && has_metric("\nrollcall_directories 2\n"));
}

Test(workers_directories, a_denial_waits_for_a_quorum_and_a_grant_does_not)
{
    rig->hold = true;
    authorize(BOUND, TOKEN_READ);
    (void)worker_expect(&worker, CALL_GRANTED);
    authorize((struct scope){ACME, bytes_of_text("an unknown token's hash of 32 B.")}, TOKEN_READ);
    expect_silence();
    rig->hold = false;
    expect_denial(DENIAL_TOKEN);
}

Test(workers_directories, a_write_with_a_revoked_token_is_not_proposed)
{
    revoke_token();
    uint64_t index = replica_view(rig->replica)->index;
    cr_assert(eq(int, run(creation(BOUND)).kind, USERS_DENIED));
    cr_assert(eq(u64, replica_view(rig->replica)->index, index));
}

/* The rig stamps entries with a clock that is decades behind the node's. */
Test(workers_directories, the_log_decides_a_write_that_an_earlier_try_may_still_execute)
{
    struct scope expired = {ACME, bytes_of_text("the hash of a token that expired")};
    (void)add_token(expired.token, TOKEN_WRITE, UINT64_C(1600000000000));
    list(1, expired, 0);
    expect_denial(DENIAL_TOKEN);
    cr_assert(eq(int, run(creation(expired)).kind, USERS_CREATED));
    uint64_t index = replica_view(rig->replica)->index;
    cr_assert(
        eq(int, run(creation((struct scope){.directory = bytes_of_text("x")})).kind, USERS_DENIED));
    cr_assert(eq(u64, replica_view(rig->replica)->index, index + 1));
}

Test(workers_directories, a_long_list_ends_with_its_token_or_its_directory)
{
    fill(BOUND, 70);
    list(1, BOUND, 0);
    list(2, OPEN, 0);
    for (int i = 0; i < 2; i++)
        must(worker_expect(&worker, CALL_USERS).users.last == 0);
    revoke_token();
    more(1);
    expect_denial(DENIAL_TOKEN);
    remove_acme();
    add_directory(ACME);
    more(2);
    expect_denial(DENIAL_DIRECTORY);
}

Test(workers_directories, a_wait_hears_of_its_own_directory_alone)
{
    await_change(1, BOUND);
    await_change(2, (struct scope){0});
    expect_silence();
    fill(OPEN, 1);
    struct call_changes changes = worker_expect(&worker, CALL_CHANGES).changes;
    cr_assert(changes.call == 1 && changes.changes.len > 0);
    expect_silence();
}

Test(workers_directories, a_wait_ends_with_its_token_or_its_directory)
{
    await_change(1, BOUND);
    await_change(2, OPEN);
    expect_silence();
    revoke_token();
    struct call call;
    cr_assert(worker_next(&worker, false, &call), "The denial is sent in the same turn.");
    cr_assert(call.kind == CALL_DENIED && call.denied.denial == DENIAL_TOKEN);
    expect_silence();
    remove_acme();
    cr_assert(worker_next(&worker, false, &call));
    cr_assert(call.kind == CALL_DENIED && call.denied.denial == DENIAL_DIRECTORY);
}

Test(workers_directories, a_wait_ends_with_the_events_of_a_default_role)
{
    struct users_command command = {.kind = USERS_ADMIN,
                                    .admin = {ADMIN_CREATE, {ADMIN_ROLE, .role.name = ACME}}};
    must(run(command).kind == USERS_OBJECT);
    fill(OPEN, 1);
    follow(&worker, (struct call_follow){.call = 1,
                                         .after = replica_view(rig->replica)->index,
                                         .wait_ms = 60000,
                                         .scim = true,
                                         .events.order = EVENTS_ASCENDING,
                                         .scope = OPEN});
    expect_silence();
    command.admin = (struct users_admin){
        ADMIN_CHANGE, {ADMIN_DIRECTORY, .directory = {ACME, .default_role = ACME}}};
    must(run(command).kind == USERS_OBJECT);
    struct call call;
    cr_assert(worker_next(&worker, false, &call) && call.kind == CALL_CHANGES);
}

Test(workers_directories, a_place_in_a_feed_is_of_no_other_directory_and_no_successor)
{
    follow(&worker, (struct call_follow){.call = 1, .scope = OPEN});
    struct call_changes page = worker_expect(&worker, CALL_CHANGES).changes;
    struct call_follow ask = {.call = 2, .cluster = page.cluster, .after = page.next};
    follow(&worker, ask);
    cr_assert(
        eq(int, worker_expect(&worker, CALL_CHANGES).changes.result, CALL_FEED_OTHER_CLUSTER));
    ask.scope = OPEN;
    follow(&worker, ask);
    cr_assert(eq(int, worker_expect(&worker, CALL_CHANGES).changes.result, CALL_FEED_GOOD));
    remove_acme();
    add_directory(ACME);
    follow(&worker, ask);
    cr_assert(
        eq(int, worker_expect(&worker, CALL_CHANGES).changes.result, CALL_FEED_OTHER_CLUSTER));
}

Test(workers_directories, a_node_without_a_leader_stops_granting_tokens)
{
    fill(BOUND, 70);
    list(1, BOUND, 0);
    must(worker_expect(&worker, CALL_USERS).users.last == 0);
    rig->hold = true;
    rig->replica->raft->diverged = true;
    expect_silence();
    rig->workers->ready_ms -= WORKERS_LEADERLESS_MS;
    more(1);
    cr_assert(eq(int, worker_expect(&worker, CALL_REFUSED).refused.reason, CALL_NO_LEADER));
    rig->replica->raft->diverged = false; /* The replica would now allow a stale read. */
    list(2, BOUND, 1);
    expect_silence();
    rig->hold = false;
    (void)worker_expect(&worker, CALL_USERS);
}

Test(workers_directories, requests_are_limited_for_each_directory)
{
    rig->hold = true;
    for (uint64_t i = 0; i < WORKERS_REQUESTS_MAX; i++)
        worker_command(&admin, i, 1000 + i, creation(BOUND));
    list(1, OPEN, 1);
    expect_limit();
    list(2, (struct scope){0}, 1);
    (void)worker_expect(&worker, CALL_USERS);
    rig->hold = false;
    for (uint64_t i = 0; i < WORKERS_REQUESTS_MAX; i++)
        (void)worker_expect(&admin, CALL_WRITTEN);
    list(3, OPEN, 1);
    (void)worker_expect(&worker, CALL_USERS);
    cr_assert(has_metric("\nrollcall_limited_calls_total 1\n"));
}

Test(workers_directories, logins_have_a_limit_of_their_own)
{
    struct call login = {
        CALL_LIST, .list = {.by = CALL_BY_LOGIN, .text = bytes_of_text("\1x"), .scope = OPEN}};
    rig->hold = true;
    for (uint64_t i = 0; i < WORKERS_REQUESTS_MAX; i++)
        worker_command(&admin, i, 1000 + i, creation(BOUND));
    for (; login.list.call <= WORKERS_LOGINS_MAX; login.list.call++)
        worker_send(&worker, login);
    expect_limit();
    rig->hold = false;
    for (uint64_t i = 0; i < WORKERS_LOGINS_MAX; i++)
        (void)worker_expect(&worker, CALL_USERS);
}

Test(workers_directories, a_feed_overtakes_no_upkeep)
{
    uint8_t store[USERS_COMMAND_BYTES_MAX];
    struct writer sweep = writer_of(store, sizeof(store));
    users_command_put(&sweep, &(struct users_command){.kind = USERS_SWEEP});
    rig->hold = true;
    follow(&worker, (struct call_follow){.call = 1, .limit = 1});
    expect_silence();
    cr_assert(workers_concerns(rig->workers, workers_call_client(rig->workers->connection[0], 1),
                               writer_bytes(&sweep)));
}

Test(workers_directories, a_feed_does_not_overtake_the_first_request_after_a_restore)
{
    uint8_t store[USERS_COMMAND_BYTES_MAX];
    struct writer create = writer_of(store, sizeof(store));
    struct users_command command = creation(OPEN);
    users_command_put(&create, &command);
    rig->hold = true;
    follow(&worker, (struct call_follow){.call = 1, .limit = 1});
    expect_silence();
    struct replica_client client = workers_call_client(rig->workers->connection[0], 1);
    cr_assert(not(workers_concerns(rig->workers, client, writer_bytes(&create))));
    state_of(replica_fsm(rig->workers->options.replica))->view.counters.undated = 1;
    cr_assert(workers_concerns(rig->workers, client, writer_bytes(&create)));
}

Test(workers_directories, streams_are_limited_over_all_workers)
{
    struct worker other = worker_greeted(rig);
    for (uint64_t i = 0; i < UINT64_C(2) * WORKERS_STREAMS_MAX;
         i++) { /* Each seat is named twice. */
        struct worker *from = i < 2 ? &other : &worker;
        follow(from, (struct call_follow){.call = 1, .scope = OPEN, .seat = 100 + i / 2});
        (void)worker_expect(from, CALL_CHANGES);
    }
    follow(&worker, (struct call_follow){.call = 1, .scope = OPEN, .seat = 500});
    expect_limit();
    drop(101);
    follow(&worker, (struct call_follow){.call = 1, .scope = OPEN, .seat = 500});
    (void)worker_expect(&worker, CALL_CHANGES);
    worker_close(&other);
    while (workers_connected(rig->workers) > 2)
        workers_rig_turn(rig);
    follow(&worker, (struct call_follow){.call = 1, .scope = OPEN, .seat = 501});
    (void)worker_expect(&worker, CALL_CHANGES);
}

static void query(uint64_t call, struct bytes filter)
{
    struct call_query ask = {.call = call, .consistency = CALL_STALE, .types = 1, .limit = 100};
    ask.user_filter = filter;
    ask.scope = BOUND;
    worker_send(&worker, (struct call){.kind = CALL_QUERY, .query = ask});
}

Test(workers_directories, a_query_reads_one_version_and_counts_as_a_scan_without_an_index,
     .description = "slow")
{
    uint8_t buffer[64];
    struct writer filter = writer_of(buffer, sizeof(buffer));
    put_filter_node(&filter, (struct filter_node){.kind = FILTER_PR, .source = FILTER_ID});
    fill(OPEN, 70);
    for (uint64_t i = 0; i < WORKERS_SCANS_MAX; i++) {
        query(i, writer_bytes(&filter));
        cr_assert(not(worker_expect(&worker, CALL_USERS).users.last));
    }
    query(10, writer_bytes(&filter)); /* It waits for one of them. */
    query(11, bytes_of_text(""));
    (void)worker_expect(&worker, CALL_USERS);
    fill(OPEN, 1);
    worker_send(&worker, (struct call){.kind = CALL_MORE, .more = {0}});
    struct call_users rest = worker_expect(&worker, CALL_USERS).users;
    cr_assert(rest.last && rest.total == 70);
    struct call_users late = worker_expect(&worker, CALL_USERS).users;
    cr_assert(late.call == 10 && late.index > rest.index);
    query(13, writer_bytes(&filter));
    expect_limit(); /* after FAIR_WAIT_MS */
    query(12, bytes_of_text("no filter"));
    cr_assert(worker_is_dropped(&worker));
}

Test(workers_directories, scans_are_limited_and_pages_are_not)
{
    fill(OPEN, 70);
    for (uint64_t i = 0; i < WORKERS_SCANS_MAX; i++) {
        list(i, OPEN, 0);
        (void)worker_expect(&worker, CALL_USERS);
    }
    list(10, OPEN, 0);
    expect_limit();
    list(11, OPEN, 1000);
    (void)worker_expect(&worker, CALL_USERS);
    drop(0);
    list(12, OPEN, 0);
    (void)worker_expect(&worker, CALL_USERS);
}

Test(workers_directories, take_turns_at_the_budget)
{
    enum { LISTS = 40 };
    uint8_t frames[128 * (LISTS + 1)];
    struct writer out = writer_of(frames, sizeof(frames));
    fill((struct scope){0}, 70);
    for (uint64_t i = 0; i <= LISTS; i++) {
        struct call_list ask = {.call = i, .consistency = CALL_STALE};
        ask.scope.directory = i == LISTS ? ACME : bytes_of(nullptr, 0);
        call_put(&out, &(struct call){.kind = CALL_LIST, .list = ask});
    }
    must(!out.bad && worker_send_bytes(&worker, writer_bytes(&out)));
    cr_assert(lt(u64, rig->workers->bytes, WORKERS_TURN_BYTES + CALL_CHUNK_BYTES_MAX));
    must(!TAILQ_EMPTY(&rig->workers->fair.turns)); /* Some wait for the next turn. */
    must(uv_timer_stop(&rig->tick) == 0);          /* It comes without any event. */
    while (!TAILQ_EMPTY(&rig->workers->fair.turns))
        (void)uv_run(&rig->loop, UV_RUN_ONCE);
    must(uv_timer_again(&rig->tick) == 0);
    cr_assert(eq(u64, worker_expect(&worker, CALL_USERS).users.call, 0));
    cr_assert(eq(u64, worker_expect(&worker, CALL_USERS).users.call, LISTS));
    for (uint64_t i = 1; i < LISTS; i++)
        must(worker_expect(&worker, CALL_USERS).users.call == i);
}

static void keep_busy(bool is_acme)
{
    for (unsigned i = 0; i < 200; i++) {
        list(1, is_acme ? OPEN : (struct scope){0}, 1);
        (void)worker_expect(&worker, CALL_USERS);
    }
}

/* Returns true if a full chunk has cost acme a hold. Without one, it is due at a whole millisecond.
 */
static bool page_is_charged(void)
{
    list(2, OPEN, 60);
    (void)worker_expect(&worker, CALL_USERS);
    return fair_find(&rig->workers->fair, ACME)->due_ns % WORK_MS != 0;
}

Test(workers_directories, are_held_after_a_long_step_only_for_the_requests_of_others)
{
    fill(OPEN, 70);
    keep_busy(true);
    cr_assert(not(page_is_charged()));
    keep_busy(false);
    cr_assert(page_is_charged());
}

Test(workers_directories, are_held_for_the_writes_of_others)
{
    fill(OPEN, 70);
    fill((struct scope){0}, 20);
    cr_assert(page_is_charged());
}

static void list_globally(struct scope scope, enum admin_type type)
{
    struct call_list ask = objects_like(admin_empty(type));
    ask.scope = scope;
    worker_send(&worker, (struct call){.kind = CALL_LIST, .list = ask});
}

Test(workers_directories, a_held_default_holds_no_administration_and_no_check_of_a_token)
{
    workers_hold(rig, bytes_of_text(DIRECTORY_DEFAULT));
    list(1, (struct scope){0}, 1);
    list_globally((struct scope){0}, ADMIN_DIRECTORY);
    cr_assert(eq(u64, worker_expect(&worker, CALL_USERS).users.call, 3));
    worker_send(&worker, (struct call){CALL_AUTHORIZE, .authorize = {4, TOKEN_READ, .fresh = 1}});
    (void)worker_expect(&worker, CALL_GRANTED);
    expect_limit(); /* after FAIR_WAIT_MS */
}

Test(workers_directories, the_global_calls_of_a_link_count_for_its_directory)
{
    struct bytes link = bytes_of_text("the hash of a link has 32 bytes.");
    (void)add_token(link, TOKEN_SETUP, clock_wall_ms() + 3600000);
    workers_hold(rig, ACME);
    list_globally((struct scope){.token = link}, ADMIN_TOKEN);
    expect_limit();
}

Test(workers_directories, are_listed_in_chunks)
{
    enum { MORE = 1200 };
    char name[DIRECTORY_NAME_BYTES_MAX + 1];
    for (unsigned i = 0; i < MORE; i++) {
        snprintf(name, sizeof(name), "z%062u", i);
        struct users_command add = {.kind = USERS_ADD_DIRECTORY,
                                    .add_directory = {.name = bytes_of_text(name)}};
        worker_command(&admin, i, 1000 + i, add);
    }
    for (unsigned i = 0; i < MORE; i++)
        (void)worker_expect(&admin, CALL_WRITTEN);
    struct call_list ask = directories_named(bytes_of_text(""));
    ask.call = ask.count = 1;
    ask.after_text = bytes_of_text(DIRECTORY_DEFAULT);
    worker_send(&worker, (struct call){.kind = CALL_LIST, .list = ask});
    unsigned listed = 0, chunks = 0;
    for (bool last = false; !last; chunks++) {
        struct call_users users = worker_expect(&worker, CALL_USERS).users;
        for (struct reader in = reader_of(users.users); reader_left(&in) > 0; listed++) {
            snprintf(name, sizeof(name), "z%062u", listed);
            must(bytes_equal(get_admin_object(&in).directory.name, bytes_of_text(name)));
        }
        must(users.total == MORE + 2);
        last = users.last != 0;
        if (!last)
            more(1);
    }
    cr_assert(listed == MORE && chunks > 1);
}

Test(workers_directories, the_leader_sweeps_a_removed_one)
{
    fill(OPEN, 3);
    rig->workers->upkeep.next_ms = UINT64_MAX;
    remove_acme();
    cr_assert(has_metric("\nrollcall_unswept_rows 6\n") && has_metric("\nrollcall_users 0\n"));
    rig->workers->upkeep.next_ms = 0;
    for (uint64_t from = uv_now(&rig->loop); !has_metric("\nrollcall_unswept_rows 0\n");)
        must(uv_now(&rig->loop) - from < patience_ms());
}

Test(workers_directories, only_a_read_that_names_one_existing_user_overtakes_a_creation)
{
    uint8_t stores[2][USERS_COMMAND_BYTES_MAX];
    struct writer create = writer_of(stores[0], sizeof(stores[0]));
    struct writer delete = writer_of(stores[1], sizeof(stores[1]));
    struct users_command command = creation(OPEN);
    users_command_put(&create, &command);
    command = (struct users_command){.scope = OPEN, .kind = USERS_DELETE, .delete = {1}};
    users_command_put(&delete, &command);
    struct bytes other = bytes_of_text("default");
    const struct {
        struct call call;
        bool by_creation, by_deletion;
    } rows[] = {
        {{CALL_LIST, .list = {.limit = 1, .one = true, .scope = OPEN}}, false, true},
        {{CALL_LIST, .list = {.after = 1, .limit = 1, .one = true, .scope = OPEN}}, true, true},
        {{CALL_LIST, .list = {.limit = 1, .scope = OPEN}}, true, true},
        {{CALL_LIST, .list = {.limit = 1}}, false, false},
        {{CALL_LIST, .list = directories_named(bytes_of_text(""))}, true, true},
        {{CALL_QUERY, .query = {.ref = ref_of(ITEM_USER, 1), .scope = OPEN}}, false, true},
        {{CALL_QUERY, .query = {.ref = ref_of(ITEM_USER, 2), .scope = OPEN}}, true, true},
        {{CALL_QUERY, .query = {.limit = 1, .scope = OPEN}}, true, true},
        {{CALL_FOLLOW, .follow = {.limit = 1}}, false, false},
        {{CALL_FOLLOW, .follow = {.limit = 1, .scope = OPEN}}, true, true},
        {{CALL_FOLLOW, .follow = {.scim = true, .scope.directory = bytes_of_text(DIRECTORY_ALL)}},
         true,
         true},
        {{CALL_FOLLOW, .follow = {.events = {.order = 1, .webhook = 1, .revision = 1},
                                  .scope.directory = other}},
         false,
         false},
        {{CALL_FOLLOW,
          .follow = {.events = {.order = 1, .webhook = 1, .revision = 1}, .scope = OPEN}},
         true,
         true},
        {{CALL_LIST, .list = directories_named(other)}, false, false},
        {{CALL_LIST, .list = directories_named(ACME)}, true, true},
        {{CALL_LIST, .list = {.by = CALL_BY_AUDIT, .text = other}}, false, false},
        {{CALL_LIST, .list = {.by = CALL_BY_AUDIT}}, true, true},
        {{CALL_AUTHORIZE, .authorize = {.fresh = 1}}, false, false},
        {{CALL_AUTHORIZE, .authorize = {.fresh = 1, .global = 1}}, false, false},
        {{CALL_AUTHORIZE, .authorize = {.fresh = 1, .global = 1, .scope = BOUND}}, true, true},
    };
    fill(OPEN, 1);
    rig->hold = true;
    for (uint64_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct call call = rows[i].call;
        call.status.call = i; /* Every kind begins with its number. */
        worker_send(&worker, call);
        expect_silence();
        struct replica_client client = workers_call_client(rig->workers->connection[0], i);
        cr_expect(workers_concerns(rig->workers, client, writer_bytes(&create)) ==
                          rows[i].by_creation &&
                      workers_concerns(rig->workers, client, writer_bytes(&delete)) ==
                          rows[i].by_deletion,
                  "row %u", (unsigned)i);
    }
    worker_send(&worker, (struct call){CALL_LIST, .list = {.call = 99, .limit = 2, .one = true}});
    cr_assert(worker_is_dropped(&worker));
}

Test(workers_directories, a_limit_that_the_replica_finds_is_counted)
{
    workers_refused(rig->workers, workers_client(rig->workers->connection[0], 1), CALL_LIMIT);
    expect_limit();
    cr_assert(has_metric("\nrollcall_limited_calls_total 1\n"));
}
