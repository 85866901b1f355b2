#include "app/connector/memo.h"

#include <criterion/criterion.h>
#include <stdio.h>

static void begin_next_run(struct source_memo *memo)
{
    uint8_t text[MEMO_BYTES_MAX];
    struct writer out = writer_of(text, sizeof text);
    memo_put(&out, memo, true);
    cr_assert(!out.bad);
    memo_init(memo, writer_bytes(&out));
}

Test(memo, a_group_is_remembered_only_while_each_run_keeps_it)
{
    struct source_memo memo = {0};
    memo_note_group(&memo, "cn=left", "key");
    begin_next_run(&memo);
    cr_assert(memo_keep_group(&memo, "cn=left"));
    begin_next_run(&memo);
    cr_assert(memo_is_group(&memo, "cn=left", "key"));
    cr_assert(!memo_is_group(&memo, "cn=left", "another key"));
    cr_assert(!memo_note_hidden(&memo, "cn=left"), "a group is no approved container");
    begin_next_run(&memo);
    cr_assert(!memo_keep_group(&memo, "cn=left"));
}

Test(memo, groups_take_only_the_room_that_approvals_leave)
{
    static const struct {
        uint32_t noted, groups;
    } cases[] = {{1, 1}, {20, 20}, {21, 20}, {60, 1}, {61, 0}, {62, 0}, {63, 0}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct source_memo memo = {0};
        for (uint32_t number = 0; number < cases[i].noted; number++) {
            char name[16];
            snprintf(name, sizeof name, "cn=%u", number);
            memo_note_hidden(&memo, name);
            memo_note_group(&memo, name, "key");
        }
        begin_next_run(&memo);
        cr_assert_eq(memo.stored.count, cases[i].noted);
        cr_assert_eq(memo.stored.groups, cases[i].groups);
    }
}
