/* Commands that take several entries: the numbered rules of stages.c. */
#include <criterion/criterion.h>

#include "raft/directory/protocol/cut.h"
#include "tests/unit/raft/directory/scim/members_support.h"

enum { USERS = 40, PART_BYTES = 32 };

static struct script s;
static uint8_t encoded[512];
static struct cut cut; /* It creates group 1 with all users. */
static uint32_t parts;
static uint64_t cut_id; /* the number from which cut.id is made */

static void use_id(uint64_t id)
{
    cut_id = id;
    cut.id = request_id_of(id);
}

static void cut_up(struct users_command command)
{
    struct writer out = writer_of(encoded, sizeof(encoded));
    users_command_put(&out, &command);
    cut = (struct cut){.command = writer_bytes(&out), .part_bytes = PART_BYTES};
    use_id(7);
    parts = cut_parts(&cut);
    must(!out.bad && parts >= 3);
}

static void begin(void)
{
    s = script_begin(64, FORMAT_ROWS);
    for (int i = 0; i < USERS; i++)
        (void)add_user(&s, "A", "");
    (void)add_directory(&s, "acme");
    cut_up(group_command(SCIM_CREATE, 1, users_between(MEMBERS_REPLACE, 1, USERS, false)));
}

static void end(void)
{
    script_end(&s);
}

TestSuite(stages, .init = begin, .fini = end);

static struct users_command entry(uint32_t number)
{
    static uint8_t buffer[CUT_ENTRY_BYTES_MAX];
    struct writer out = writer_of(buffer, sizeof(buffer));
    struct users_command command;
    cut_put(&out, &cut, number);
    must(users_command_decode(writer_bytes(&out), &command) == 0);
    return command;
}

static void stage(uint32_t first, uint32_t end)
{
    for (uint32_t number = first; number < end; number++)
        must(run(&s, entry(number)).kind == USERS_SCIM_DONE);
}

/* The FINISH has the id under which its parts were staged. */
static struct users_answer finish(uint64_t key)
{
    s.id = cut_id;
    s.key = key;
    struct users_answer answer = run(&s, entry(parts));
    s.key = 0;
    return answer;
}

static void expect_created(struct users_answer answer)
{
    must(answer.kind == USERS_SCIM_DONE && answer.scim_done.ref == GROUP(1));
    must(rows_in(&s, TABLE_GROUPS) == 1 && rows_in(&s, TABLE_MEMBERS) == USERS);
    must(rows_in(&s, TABLE_STAGES) == 0);
}

static void expect_missing(struct users_answer answer)
{
    must(answer.kind == USERS_SCIM_REFUSED);
    must(answer.scim_refused.refusal == SCIM_PARTS_MISSING);
    must(rows_in(&s, TABLE_GROUPS) == 0 && rows_in(&s, TABLE_MEMBERS) == 0);
}

Test(stages, a_command_that_fits_is_not_cut)
{
    cut.part_bytes = cut.command.len;
    must(cut_parts(&cut) == 0 && entry(0).kind == USERS_SCIM);
    cut.part_bytes--;
    must(cut_parts(&cut) == 2 && entry(1).stage.bytes.len == 1);
}

Test(stages, parts_may_be_repeated_in_any_order_and_only_the_finish_takes_effect)
{
    stage(1, parts);
    stage(0, 2);
    must(rows_in(&s, TABLE_STAGES) == parts && rows_in(&s, TABLE_GROUPS) == 0);
    state_check(s.state);
    expect_created(finish(0));
}

Test(stages, a_missing_part_executes_nothing_and_does_not_use_up_the_key)
{
    stage(0, 1);
    stage(2, parts);
    expect_missing(finish(5));
    must(rows_in(&s, TABLE_STAGES) == 0);
    use_id(8);
    stage(0, parts);
    expect_created(finish(5));
}

Test(stages, a_part_of_another_command_executes_nothing)
{
    stage(0, parts);
    encoded[cut.command.len - 1] ^= 2;
    stage(parts - 1, parts);
    encoded[cut.command.len - 1] ^= 2;
    expect_missing(finish(0));
}

Test(stages, the_parts_of_another_directory_are_neither_used_nor_removed)
{
    s.directory = "acme";
    stage(0, parts);
    s.directory = "";
    expect_missing(finish(0));
    must(rows_in(&s, TABLE_STAGES) == parts);
}

Test(stages, a_retry_leaves_no_parts_and_gets_the_first_answer)
{
    stage(0, parts);
    struct users_answer first = finish(5);
    stage(0, parts);
    struct users_answer again = finish(5);
    expect_created(again);
    must(again.index == first.index && !again.replayed);

    use_id(8); /* The client retries under its key. */
    stage(0, parts);
    again = finish(5);
    expect_created(again);
    must(again.replayed);
}

Test(stages, the_whole_is_validated)
{
    struct users_command command =
        group_command(SCIM_CREATE, 1, users_between(MEMBERS_REPLACE, 1, USERS, false));
    command.scim.change = T("{\"displayName\":\"a\",}");
    cut_up(command);
    stage(0, parts);
    must(finish(0).kind == USERS_REJECTED && rows_in(&s, TABLE_STAGES) == 0);
    must(RUN(&s, USERS_FINISH, finish, cut.id, UINT32_MAX, 0).kind == USERS_REJECTED);
    must(RUN(&s, USERS_STAGE, stage, cut.id, CUT_PARTS_MAX, T("a")).kind == USERS_REJECTED);
}

Test(stages, the_conditions_are_those_of_the_finish)
{
    (void)run(&s, group_command(SCIM_CREATE, 1, T("")));
    struct users_command command =
        group_command(SCIM_REPLACE, 1, users_between(MEMBERS_REPLACE, 1, USERS, false));
    command.if_none_match.kind = CONDITION_ANY;
    cut_up(command);
    stage(0, parts);
    must(finish(0).kind == USERS_CONDITION_FAILED && rows_in(&s, TABLE_MEMBERS) == 0);
}

Test(stages, parts_expire_after_a_minute)
{
    stage(0, 1);
    s.time_ms += STATE_STAGE_MS - 1;
    stage(1, parts);
    (void)RUN(&s, USERS_SWEEP, sweep, 100);
    must(rows_in(&s, TABLE_STAGES) == parts);
    s.time_ms++;
    (void)RUN(&s, USERS_SWEEP, sweep, 100);
    must(rows_in(&s, TABLE_STAGES) == parts - 1);

    stage(0, 1);
    s.time_ms += STATE_STAGE_MS - 1;
    expect_missing(finish(0));
}

Test(stages, each_directory_has_a_bound_on_its_parts)
{
    for (uint64_t id = 100; id < 100 + 64; id++) {
        use_id(id);
        stage(0, 1);
    }
    must(run(&s, entry(1)).kind == USERS_OVER_LIMIT);
    stage(0, 1);
    s.directory = "acme";
    stage(1, 2);
    s.directory = "";
    s.time_ms += STATE_STAGE_MS;
    stage(1, 2);
}
