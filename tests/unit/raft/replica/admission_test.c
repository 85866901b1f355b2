/*
 * One node with a hostile and a quiet directory. Its clock advances by the counted work, so these
 * tests measure turns and waits without depending on the machine.
 */
#include "raft/replica/admission.h"
#include "tests/unit/raft/directory/scim/members_support.h"
#include "tests/unit/raft/directory/scim/programs.h"
#include "tests/unit/raft/replica/rig.h"

enum { USERS = 4000, GROUPS = 4, CLIENTS = 48, QUIET = CLIENTS };
/* A turn ends within the entry that spends its budget. The costliest one is a refused PATCH. */
#define TURN_MAX (PATCH_WORK_MAX + 25 * WORK_MS)

static struct node {
    struct fake_disk disk;
    struct fake_runner runner;
    struct replica *replica;
    uint64_t idle_ns, requests, longest_turn;
    bool waits[CLIENTS + 1];
    uint64_t limited, too_costly;
} node;

static uint64_t now_ns(void)
{
    return node.idle_ns + work_meter;
}

static uint64_t on_clock(void *context)
{
    (void)context;
    return 1 + now_ns() / WORK_MS;
}

static void on_written(void *context, struct replica_client client, uint64_t index,
                       struct bytes encoded)
{
    struct users_answer answer;
    (void)context, (void)index;
    must(users_answer_decode(encoded, &answer) == 0 && answer.kind != USERS_REJECTED);
    node.too_costly +=
        answer.kind == USERS_SCIM_REFUSED && answer.scim_refused.refusal == SCIM_TOO_COSTLY;
    node.waits[client.call] = false;
}

static void on_refused(void *context, struct replica_client client, enum call_reason reason)
{
    (void)context;
    must(reason == CALL_LIMIT && client.call != QUIET);
    node.limited++;
    node.waits[client.call] = false;
}

static void on_save(void *context, struct fsm_version take_version, raft_term term,
                    const struct members *members)
{
    (void)context, (void)term, (void)members;
    map_drop(&take_version.rows);
}

static void on_ready(void *context)
{
    (void)context;
}

static void on_log_event(void *context, const char *fact, const char *text)
{
    (void)context, (void)fact, (void)text;
}

static void turn(void)
{
    uint64_t before = work_meter;
    replica_turn(node.replica);
    fake_runner_drain(&node.runner);
    if (work_meter - before > node.longest_turn)
        node.longest_turn = work_meter - before;
    node.idle_ns += 200 * WORK_US;
}

static void start(void)
{
    static const struct replica_hooks hooks = {.now_ms = on_clock,
                                               .wall_ms = on_clock,
                                               .written = on_written,
                                               .refused = on_refused,
                                               .save = on_save,
                                               .ready = on_ready,
                                               .log_event = on_log_event};
    struct replica_options options = {.node = 1,
                                      .cluster = "test",
                                      .election_ms = 300,
                                      .heartbeat_ms = 50,
                                      .snapshot_entries = UINT32_MAX,
                                      .random = 1,
                                      .segment_bytes = 1u << 20,
                                      .disk = &node.disk.disk,
                                      .runner = &node.runner.runner,
                                      .hooks = &hooks};
    struct wal_recovered recovered;
    struct replica_state state = {.fsm = rig_fsm_new()};
    char text[600];
    fake_runner_init(&node.runner);
    must(replica_open(&options, &node.replica, &recovered) == 0);
    must(replica_start(node.replica, &state, text, sizeof(text)) == 0);
    while (!replica_status(node.replica).ready)
        turn();
}

static void ask(uint64_t client, const char *directory, struct users_command command)
{
    static uint8_t bytes[USERS_ENTRY_BYTES_MAX];
    struct writer out = writer_of(bytes, sizeof(bytes));
    struct request_id id = request_id_of(++node.requests);
    command.scope.directory = T(directory);
    users_command_put(&out, &command);
    node.waits[client] = true;
    replica_write(node.replica, (struct replica_client){1, client}, &id, writer_bytes(&out));
}

static void insist(const char *directory, struct users_command command)
{
    for (ask(0, directory, command); node.waits[0];)
        turn();
}

/* Returns a user that fills a document with roles, with emails, or with text that folds slowly. */
static struct users_command large_user(uint64_t id, uint64_t kind)
{
    static const char *const begins[] = {"\"roles\":[", "\"emails\":[",
                                         "\"emails\":[{\"value\":\""};
    struct writer out = room(RESOURCE_DOCUMENT_BYTES_MAX);
    put_text(&out, "{\"userName\":\"");
    put_decimal(&out, id);
    put_text(&out, "\",");
    put_text(&out, begins[kind]);
    for (uint64_t i = node.requests; writer_room(&out) > 100; i++) {
        put_text(&out, kind == 2 ? "ᾂ" : "{\"value\":\"");
        if (kind != 2) {
            put_decimal(&out, i);
            put_text(&out, "\"},");
        }
    }
    put_text(&out, kind == 2 ? "\"}]}" : "{\"value\":\"z\"}]}");
    return (struct users_command){
        .kind = USERS_SCIM, .scim = {SCIM_REPLACE, ITEM_USER, id, .change = writer_bytes(&out)}};
}

static struct users_command costly_patch(uint64_t id, uint64_t terms)
{
    struct writer operands = room(32 * terms), out = room(32 * terms + 100);
    for (uint64_t i = 0; i < terms; i++)
        put_raw(&operands, term("type", FILTER_PR, 0, T("")));
    put_edit(&out, 1,
             &(struct edit){PATCH_REMOVE, "roles", PATCH_PLURAL,
                            .filter = term("", FILTER_OR, 0, writer_bytes(&operands))});
    return (struct users_command){
        .kind = USERS_SCIM, .scim = {SCIM_PATCH, ITEM_USER, id, .change = writer_bytes(&out)}};
}

static struct users_command hostile_command(struct chance *chance)
{
    uint64_t id = 1 + chance_below(chance, GROUPS);
    switch (chance_below(chance, 5)) {
    case 0:
        return large_user(GROUPS + id, chance_below(chance, 3));
    case 1:
        return group_command(SCIM_PATCH, id, users_between(MEMBERS_REPLACE, 1, USERS, false));
    case 2:
        return group_command(SCIM_PATCH, id, users_between(MEMBERS_REPLACE, 1, 0, false));
    default:
        return costly_patch(id, 1 + chance_below(chance, 500));
    }
}

static void begin(void)
{
    fake_disk_init(&node.disk);
    start();
    insist("", (struct users_command){.kind = USERS_ADD_DIRECTORY,
                                      .add_directory = {.name = T("bad")}});
    for (uint64_t i = 0; i < USERS; i++)
        ask(0, "bad", (struct users_command){.kind = USERS_CREATE});
    while (replica_status(node.replica).waiting > 0)
        turn();
    for (uint64_t id = 1; id <= GROUPS; id++) {
        insist("bad", large_user(id, 0));
        insist("bad", group_command(SCIM_CREATE, id, T("")));
    }
    must(node.limited == 0);
}

static void end(void)
{
    replica_close(node.replica);
    fake_disk_done(&node.disk);
}

TestSuite(replica_admission, .init = begin, .fini = end, .timeout = 300);

Test(replica_admission, a_hostile_directory_gets_a_small_part_of_the_time_in_short_turns,
     .description = "slow")
{
    struct chance chance = {1};
    uint64_t begun_ns = now_ns(), begun_work = work_meter, asked_ns = now_ns(), longest_wait = 0;
    ask(0, "bad", costly_patch(1, 500)); /* The costliest entry must be among the admitted ones. */
    while (now_ns() - begun_ns < 20000 * WORK_MS) {
        for (uint64_t client = 0; client < CLIENTS; client++)
            if (!node.waits[client])
                ask(client, "bad", hostile_command(&chance));
        if (!node.waits[QUIET]) {
            longest_wait = now_ns() - asked_ns > longest_wait ? now_ns() - asked_ns : longest_wait;
            asked_ns = now_ns();
            ask(QUIET, "", (struct users_command){.kind = USERS_DELETE, .delete = {1}});
        }
        node.idle_ns += WORK_MS;
        turn();
    }
    cr_assert(lt(u64, node.longest_turn, TURN_MAX));
    cr_assert(lt(u64, longest_wait, 3 * TURN_MAX));
    cr_assert(lt(u64, work_meter - begun_work, (now_ns() - begun_ns) / 4));
    cr_assert(node.limited > 0 && node.too_costly > 0);
}

Test(replica_admission, a_lone_directory_is_never_held, .description = "slow")
{
    uint64_t idle_ns = node.idle_ns;
    for (uint32_t i = 0; i < 20; i++)
        insist("bad", costly_patch(1, 500));
    cr_assert(lt(u64, node.idle_ns - idle_ns, 2 * PATCH_WORK_MAX));
}

Test(replica_admission, a_directory_has_little_work_in_the_log_at_a_time)
{
    for (uint64_t client = 0; client < CLIENTS; client++)
        ask(client, "bad", large_user(100 + client, 0));
    uint64_t last = replica_status(node.replica).raft.last.n;
    turn();
    cr_assert(le(u64, replica_status(node.replica).raft.last.n, last + 10));
}

static void expect_account(const char *name, struct users_command command)
{
    struct writer out = room(USERS_COMMAND_BYTES_MAX);
    const struct fsm *fsm = replica_fsm(node.replica);
    users_command_put(&out, &command);
    struct fsm_cost cost = fsm->ops->cost(fsm, writer_bytes(&out));
    cr_expect(bytes_equal(T(cost.account), T(name)) && cost.work > 0, "%s, not %s", cost.account,
              name);
}

Test(replica_admission, every_command_has_one_account)
{
    struct bytes hash = T("0123456789abcdef0123456789abcdef");
    struct users_command add = {.keyed = true,
                                .kind = USERS_ADD_TOKEN,
                                .add_token = {T("link"), TOKEN_SETUP, T("bad"), 0, hash}};
    struct users_command exchange = {
        .scope.token = hash, .kind = USERS_EXCHANGE, .exchange = {1, hash}};
    expect_account(FAIR_ADMIN, add);
    expect_account(FAIR_UNCHECKED, exchange);
    insist("", add);
    add.scope.token = hash;
    expect_account("bad", add);
    expect_account("bad", exchange);
    expect_account("default", (struct users_command){.kind = USERS_CREATE});
    expect_account("#7", (struct users_command){.kind = USERS_LOAD_ROWS, .load_rows.load = 7});
}

Test(replica_admission, another_large_write_waits_for_one_of_many)
{
    for (uint64_t client = 0; client < CLIENTS; client++)
        ask(client, "bad", costly_patch(1, 500));
    /* `default` has no user yet, so this PATCH is expected to meet a large one. */
    for (ask(QUIET, "", costly_patch(1, 500)); node.waits[QUIET];)
        turn();
    cr_assert(le(u64, node.too_costly, 1));
}

Test(replica_admission, writes_that_only_look_large_starve_no_other_large_write)
{
    while (node.too_costly < 3) {
        for (uint64_t client = 0; client < 8; client++)
            if (!node.waits[client])
                ask(client, "", costly_patch(1, 500)); /* `default` has no such user. */
        if (!node.waits[QUIET])
            ask(QUIET, "bad", costly_patch(1, 500));
        node.idle_ns += 20 * WORK_MS;
        turn();
    }
    cr_assert(eq(u64, node.limited, 0));
}

Test(replica_admission, an_account_keeps_its_turn_despite_small_writes_and_returned_ones)
{
    static struct admission admission;
    const struct fsm_cost small = {"c", .work = WORK_MS};
    struct fsm_cost large[] = {{.account = "a"}, {.account = "b"}, {.account = "c"}};
    struct fair_item items[3] = {0};
    admission_init(&admission);
    for (uint64_t i = 0, index = 0; i < 9; i++) {
        uint64_t now_ms = 100 * i;
        fair_remove(&admission.fair, &items[2]);
        for (size_t k = 0; k < 3; k++) {
            large[k].work = 2 * ADMISSION_WORK;
            must(admission_queue(&admission, &large[k], &items[k], now_ms));
        }
        must(admission_add(&admission, &small, ++index, now_ms));
        admission_applied(&admission, index, FAIR_TURN_WORK, now_ms);
        cr_assert(admission_next(&admission, now_ms) == &items[i % 3], "turn %u", (unsigned)i);
        must(admission_add(&admission, &large[i % 3], ++index, now_ms));
        admission_applied(&admission, index, 0, now_ms);
    }
    for (size_t k = 0; k < 3; k++)
        fair_remove(&admission.fair, &items[k]);
    admission_done(&admission);
}

Test(replica_admission, a_change_that_follows_an_enlargement_is_expected_to_be_costly)
{
    ask(0, "bad", large_user(USERS, 0));
    for (uint64_t client = 1; client < CLIENTS; client++)
        ask(client, "bad", costly_patch(USERS, 30));
    uint64_t last = replica_status(node.replica).raft.last.n;
    turn();
    cr_assert(le(u64, replica_status(node.replica).raft.last.n, last + 2));
}

Test(replica_admission, a_costly_log_is_replayed_in_short_turns, .description = "slow")
{
    while (node.too_costly < 10)
        insist("bad", costly_patch(1, 500));
    replica_close(node.replica);
    node.longest_turn = 0;
    start();
    cr_assert(gt(u64, node.longest_turn, PATCH_WORK_MAX));
    cr_assert(lt(u64, node.longest_turn, TURN_MAX));
}
