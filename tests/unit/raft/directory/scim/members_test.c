/* Groups and their members: limits, costs, deletion and loading. */
#include <errno.h>
#include <malloc.h>

#include "tests/unit/raft/directory/scim/members_support.h"

static const struct bytes nobody;

TestSuite(scim_members, .timeout = 120);

static struct script with_users(uint64_t answers_max, uint64_t users)
{
    struct script script = script_begin(answers_max, FORMAT_ROWS);
    for (uint64_t id = 1; id <= users; id++)
        must(is_created(add_user(&script, "n", ""), id));
    return script;
}

static struct users_answer add_group(struct script *script, uint64_t name, uint64_t members)
{
    return run(script,
               group_command(SCIM_CREATE, name, users_between(MEMBERS_AMEND, 1, members, false)));
}

static struct users_answer change(struct script *script, uint64_t id, struct bytes members)
{
    return run(script, group_command(SCIM_PATCH, id, members));
}

Test(scim_members, a_membership_takes_at_most_120_bytes)
{
    enum { USERS = 20000, GROUPS = 5 };
    if (mallinfo2().uordblks == 0)
        cr_skip_test("this allocator has no statistics");
    struct script script = with_users(64, USERS);
    struct mallinfo2 before = mallinfo2();
    for (uint64_t id = 1; id <= GROUPS; id++)
        must(add_group(&script, id, USERS).kind == USERS_SCIM_DONE);
    size_t each = (mallinfo2().uordblks - before.uordblks) / USERS / GROUPS;
    cr_assert(eq(u64, rows_in(&script, TABLE_MEMBERS), (uint64_t)USERS * GROUPS));
    cr_assert(le(sz, each, 120));
    cr_assert(gt(sz, each, 12), "the measurement misses the memberships");
    state_free(script.state);
}

Test(scim_members, one_member_costs_the_same_work_in_a_small_and_a_large_group)
{
    struct script script = with_users(1u << 14, 5001);
    uint64_t cost[2];
    for (uint64_t id = 1; id <= 2; id++) {
        must(add_group(&script, id, id == 1 ? 10 : 5000).kind == USERS_SCIM_DONE);
        uint64_t before = work_meter;
        (void)change(&script, id, users_between(MEMBERS_AMEND, 5001, 5001, false));
        (void)change(&script, id, users_between(MEMBERS_AMEND, 1, 1, true));
        cost[id - 1] = work_meter - before;
    }
    cr_assert(le(u64, cost[1], cost[0] + cost[0] / 2));
    cr_assert(eq(u64, rows_in(&script, TABLE_MEMBERS), 5010));
    script_end(&script);
}

Test(scim_members, departures_are_limited_in_number_and_age)
{
    struct script script = with_users(64, 200);
    (void)add_group(&script, 1, 200);
    cr_assert(eq(u64, directory_of(&script, "").departures_floor, 0));
    uint64_t index = change(&script, 1, users_between(MEMBERS_REPLACE, 1, 1, false)).index;
    cr_assert(eq(u64, rows_in(&script, TABLE_DEPARTURES), 64));
    cr_assert(eq(u64, directory_of(&script, "").departures_floor, index));

    script.time_ms += STATE_TOMBSTONES_MS - 1;
    index = delete_user(&script, 1).index;
    cr_assert(eq(u64, rows_in(&script, TABLE_DEPARTURES), 64));
    script.time_ms += 1;
    for (unsigned i = 0; i < 64 / STATE_EXPIRE_AT_ONCE; i++)
        (void)add_user(&script, "n", "");
    cr_assert(eq(u64, rows_in(&script, TABLE_DEPARTURES), 1));
    cr_assert(lt(u64, directory_of(&script, "").departures_floor, index));
    script_end(&script);
}

Test(scim_members, a_deleted_group_leaves_a_tombstone_and_is_swept)
{
    struct script script = with_users(64, 20);
    struct users_command command =
        group_command(SCIM_CREATE, 1, users_between(MEMBERS_AMEND, 1, 20, false));
    command.scim.change = T("{\"displayName\":\"a\",\"externalId\":\"x\\\"y\"}");
    (void)run(&script, command);
    (void)change(&script, 1, users_between(MEMBERS_AMEND, 1, 5, true));
    uint64_t index = run(&script, group_command(SCIM_DELETE, 1, nobody)).index;
    struct row row = {.table = TABLE_TOMBSTONES, .tombstone = {0, index, ITEM_GROUP, .id = 1}};
    must(view_get(script.view, &row) && bytes_equal(row.tombstone.external_id, T("x\"y")));
    for (unsigned i = 0; i < 3; i++) {
        must(directory_has_garbage(script.view));
        state_check(script.state);
        (void)RUN(&script, USERS_SWEEP, sweep, 7);
    }
    must(!directory_has_garbage(script.view));
    cr_assert(eq(u64, rows_in(&script, TABLE_MEMBERS) + rows_in(&script, TABLE_DEPARTURES), 0));
    script_end(&script);
}

Test(scim_members, group_ids_continue_in_a_successor_and_after_a_restore)
{
    struct script script = with_users(64, 0);
    for (uint64_t id = 1; id <= 2; id++) {
        script.directory = "";
        (void)remove_directory(&script, "acme");
        (void)add_directory(&script, "acme");
        script.directory = "acme";
        cr_assert(eq(u64, add_group(&script, 1, 0).scim_done.ref, GROUP(id)));
    }
    must(state_begin_life(script.state, 1));
    cr_assert(gt(u64, add_group(&script, 2, 0).scim_done.ref, GROUP(STATE_LIFE)));
    script_end(&script);
}

/* Loads the rows of the script's state, and one more. */
static int load_with(const struct script *script, struct row row)
{
    struct state *copy = state_new(64);
    struct map_cursor cursor;
    int result = state_load(
        copy, &(struct row){.table = TABLE_COUNTERS, .counters = script->view->counters});
    map_seek(&cursor, &script->view->rows, (struct map_range){0, script->view->rows.count});
    for (bool more = true; more && result == 0; more = view_next(&cursor, &row))
        result = state_load(copy, &row);
    if (result == 0)
        result = state_load_end(copy, script->view->index);
    state_free(copy);
    return result;
}

Test(scim_members, loading_refuses_impossible_rows)
{
    struct script script = with_users(64, 2);
    (void)add_group(&script, 1, 1);
    const struct row impossible[] = {
        {.table = TABLE_GROUPS, .group = {0, 2, 1, .document = T("{\"a\":1}")}},
        {.table = TABLE_MEMBERS, .member = {0, 1, USER(0), 1}},
        {.table = TABLE_MEMBERS, .member = {0, 1, USER(2), 0}},
        {.table = TABLE_MEMBERS, .member = {0, 1, USER(2), 99}},
        {.table = TABLE_MEMBERS, .member = {1, 1, USER(2), 1}},
        {.table = TABLE_DEPARTURES, .departure = {0, 2, USER(2), 1, 1}},
        {.table = TABLE_DEAD_GROUPS, .dead_group = {0, 1}},
    };
    must(load_with(&script, (struct row){TABLE_MEMBERS, .member = {0, 1, USER(2), 1}}) == 0);
    for (size_t i = 0; i < ARRAY_LEN(impossible); i++)
        cr_assert(eq(int, load_with(&script, impossible[i]), -EBADMSG), "row %zu", i);
    script_end(&script);
}
