/* Ids that an import reserves and keeps. script_end() also saves and loads each state. */
#include "raft/directory/history/events.h"
#include "tests/unit/raft/directory/script.h"

#include <criterion/criterion.h>
#include <criterion/new/assert.h>

static struct script s;

static void set_up(void)
{
    s = script_begin(64, FORMAT_BOUNDS);
}

static void tear_down(void)
{
    script_end(&s);
}

TestSuite(ids, .init = set_up, .fini = tear_down, .timeout = 60);

/* Returns the last id that may have been given before. */
static uint64_t reserve(enum item_type type, uint64_t id)
{
    struct users_answer answer = RUN(&s, USERS_RESERVE, reserve, ref_of(type, id));
    cr_assert(answer.kind == USERS_SCIM_DONE);
    return ref_id(answer.scim_done.ref);
}

static struct users_answer keep(uint64_t id, struct users_command create)
{
    uint8_t store[256];
    struct writer out = writer_of(store, sizeof(store));
    users_command_put(&out, &create);
    return RUN(&s, USERS_KEEP, keep, id, writer_bytes(&out));
}

#define SCIM(...)   ((struct users_command){.kind = USERS_SCIM, .scim = {__VA_ARGS__}})
#define PLAIN       ((struct users_command){.kind = USERS_CREATE, .create = {{.name = T("p")}}})
#define USER(name)  SCIM(SCIM_CREATE, ITEM_USER, .change = T("{\"userName\":\"" name "\"}"))
#define GROUP(name) SCIM(SCIM_CREATE, ITEM_GROUP, .change = T("{\"displayName\":\"" name "\"}"))

static bool is_made(struct users_answer answer, enum item_type type, uint64_t id)
{
    return answer.kind == USERS_SCIM_DONE && answer.scim_done.ref == ref_of(type, id);
}

Test(ids, that_are_reserved_go_to_nobody_else_and_are_kept_in_any_order)
{
    add_user(&s, "first", "");
    cr_assert(eq(u64, reserve(ITEM_USER, 900), 1));
    cr_assert(eq(u64, reserve(ITEM_GROUP, 70), 0));
    cr_assert(is_made(keep(900, USER("a")), ITEM_USER, 900));
    cr_assert(is_created(add_user(&s, "meanwhile", ""), 901));
    cr_assert(is_made(keep(2, PLAIN), ITEM_USER, 2));
    cr_assert(is_made(keep(5, GROUP("g")), ITEM_GROUP, 5));
    cr_assert(is_made(run(&s, USER("b")), ITEM_USER, 902));
    cr_assert(is_made(run(&s, GROUP("h")), ITEM_GROUP, 71));
    cr_assert(eq(u64, reserve(ITEM_USER, 3), 902));
    cr_assert(is_created(add_user(&s, "last", ""), 903));
}

Test(ids, are_not_kept_for_a_second_resource_or_beyond_the_reserved_ones)
{
    reserve(ITEM_USER, 9);
    cr_assert(is_made(keep(7, USER("a")), ITEM_USER, 7));
    cr_assert(keep(7, PLAIN).kind == USERS_CONDITION_FAILED);
    cr_assert(keep(8, USER("A")).kind == USERS_SCIM_REFUSED);
    cr_assert(keep(10, PLAIN).kind == USERS_REJECTED && keep(0, PLAIN).kind == USERS_REJECTED);
    cr_assert(keep(1, GROUP("g")).kind == USERS_REJECTED);
    cr_assert(keep(8, SCIM(SCIM_DELETE, ITEM_USER, .id = 7)).kind == USERS_REJECTED);
    cr_assert(RUN(&s, USERS_KEEP, keep, 8, T("junk")).kind == USERS_REJECTED);
    cr_assert(eq(u64, rows_in(&s, TABLE_USERS), 1));
}

Test(ids, that_were_erased_while_only_reserved_are_still_kept)
{
    script_end(&s);
    s = script_begin(64, FORMAT_NOTICES);
    reserve(ITEM_USER, 9);
    cr_assert(RUN(&s, USERS_ERASE, erase, 7).kind == USERS_DONE);
    cr_assert(is_made(keep(7, USER("a")), ITEM_USER, 7));
    events_check(s.view);
}

Test(ids, of_an_earlier_directory_of_that_name_count_as_given)
{
    add_directory(&s, "acme");
    s.directory = "acme";
    reserve(ITEM_USER, 5000);
    s.directory = "";
    remove_directory(&s, "acme");
    state_check(s.state);
    add_directory(&s, "acme");
    s.directory = "acme";
    cr_assert(eq(u64, reserve(ITEM_USER, 6000), 5000));
}

Test(ids, are_reserved_and_kept_only_by_an_administrator_and_from_format_5)
{
    add_token(&s, (struct users_add_token){.role = TOKEN_WRITE, .hash = hash_of(1)});
    s.token = 1;
    cr_assert(is_denied(RUN(&s, USERS_RESERVE, reserve, ref_of(ITEM_USER, 9)), DENIAL_ROLE));
    cr_assert(is_denied(keep(1, PLAIN), DENIAL_ROLE));
    script_end(&s);
    s = script_begin(64, FORMAT_ROWS);
    cr_assert(RUN(&s, USERS_RESERVE, reserve, ref_of(ITEM_USER, 9)).kind == USERS_REJECTED);
}

Test(ids, up_to_the_highest_that_can_be_kept_are_passed_by_each_restore)
{
    const uint64_t top = USERS_KEPT_ID_MAX;
    cr_assert(RUN(&s, USERS_RESERVE, reserve, ref_of(ITEM_USER, top + 1)).kind == USERS_REJECTED);
    reserve(ITEM_USER, top);
    reserve(ITEM_GROUP, top);
    cr_assert(is_made(keep(top, USER("a")), ITEM_USER, top));
    cr_assert(is_made(keep(top, GROUP("g")), ITEM_GROUP, top));
    cr_assert(is_created(add_user(&s, "next", ""), top + 1));
    for (uint64_t restores = 0, last = top + 1; restores < 50; restores++) {
        state_check(s.state);
        cr_assert(state_begin_life(s.state, STATE_LIFE_SPREAD - 1));
        state_move_to_base(s.state, STATE_LIFE_SPREAD - 1);
        cr_assert(gt(u64, reserve(ITEM_USER, top), last + STATE_LIFE));
        cr_assert(keep(3, PLAIN).kind == USERS_REJECTED);
        struct users_answer answer = add_user(&s, "later", "");
        cr_assert(answer.kind == USERS_CREATED && answer.created.id > last + STATE_LIFE);
        last = answer.created.id;
    }
}
