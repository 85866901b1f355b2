#include "app/worker/api/feeds/changes.h"
#include "tests/unit/raft/directory/support.h"

static struct bytes text_of(const struct cursor *cursor, uint8_t *at)
{
    struct writer out = writer_of(at, CURSOR_TEXT_BYTES_MAX);
    changes_cursor_put(&out, cursor);
    must(!out.bad);
    return writer_bytes(&out);
}

Test(changes, a_cursor_comes_back_as_it_was_given)
{
    static const struct cursor cursors[] = {
        {.cluster = 1, .after = 7},
        {.cluster = UINT64_MAX, .after = USER_ID_MAX},
        {.cluster = 2, .after = 7, .seen = USER_ID_MAX, .begin = USER_ID_MAX},
        {.cluster = 3, .after = 0, .seen = 11, .begin = 9},
        {.cluster = 4, .after = 7, .seen = 8},
        {.cluster = 5, .after = 7, .step = {FEED_GROUP, 3, 0}},
        {6, USER_ID_MAX - 1, USER_ID_MAX, USER_ID_MAX, {FEED_DEPARTURE, UINT64_MAX, UINT64_MAX}},
    };
    for (size_t i = 0; i < ARRAY_LEN(cursors); i++) {
        uint8_t at[CURSOR_TEXT_BYTES_MAX];
        struct cursor back;
        must(changes_cursor_read(text_of(&cursors[i], at), &back) == 0);
        must(back.cluster == cursors[i].cluster && back.after == cursors[i].after);
        must(back.seen == cursors[i].seen && back.begin == cursors[i].begin);
        must(memcmp(&back.step, &cursors[i].step, sizeof(back.step)) == 0);
    }
}

Test(changes, a_cursor_forgets_which_states_were_read_once_it_is_beyond)
{
    const struct cursor cursor = {.cluster = 1, .after = 3, .seen = 12, .begin = 10};
    cr_assert(eq(u64, changes_cursor_at(&cursor, (struct feed_cursor){.after = 9}).begin, 10));
    cr_assert(eq(u64, changes_cursor_at(&cursor, (struct feed_cursor){.after = 10}).begin, 0));
    cr_assert(eq(u64, changes_cursor_at(&cursor, (struct feed_cursor){.after = 11}).seen, 12));
    cr_assert(eq(u64, changes_cursor_at(&cursor, (struct feed_cursor){.after = 12}).seen, 0));
}

Test(changes, what_is_no_cursor_is_refused)
{
    static const char *const bad[] = {
        "",
        "7",
        "0123456789abcdef",
        "0123456789abcdef-",
        "0123456789abcdef-0",
        "0123456789abcdef-7-",
        "0123456789abcdef-7-8-9",
        "0123456789abcdef-7 ",
        "0123456789abcdef--7",
        "0000000000000000-7",
        "0123456789abcdef-9007199254740992",
        "0123456789abcdef-99999999999999999999999",
        "0123456789abcdeg-7",
        "0123456789abcdef-7_",
        "0123456789abcdef-7_2_3",
        "0123456789abcdef-7_0_0_0",
        "0123456789abcdef-7_7_0_0",
        "0123456789abcdef-7_2_3_4_5",
    };
    struct cursor cursor;
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        cr_expect(changes_cursor_read(bytes_of_text(bad[i]), &cursor) != 0, "%s", bad[i]);
}

Test(changes, are_written_as_the_api_says)
{
    uint8_t packed[200], text[400];
    struct writer in = writer_of(packed, sizeof(packed)), out = writer_of(text, sizeof(text));
    struct user user = {.id = 7, .index = 12, .name = bytes_of_text("Ann")};
    user_put(&in, &user);
    tombstone_put(&in, &(struct tombstone){.id = 8, .index = 13, .time_ms = 99});
    const struct cursor cursor = {.cluster = 0xab, .after = 3, .seen = 12, .begin = 12};
    struct reader reader = reader_of(writer_bytes(&in));
    cr_assert(eq(u64, change_put(&out, &reader, false).after, 12));
    change_put_event(&out, &reader, false, &cursor);
    must(reader_done(&reader));
    must(bytes_equal(writer_bytes(&out),
                     bytes_of_text("{\"index\":12,\"id\":7,\"user\":{\"id\":7,\"name\":\"Ann\"}}"
                                   "data: {\"index\":13,\"id\":8,\"deleted\":true}\n"
                                   "id: 00000000000000ab-13\n\n")));
}
