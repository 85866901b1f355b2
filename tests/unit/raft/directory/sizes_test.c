/* What the state takes of the heap, with all indexes and with malloc's own overhead. */
#include "tests/unit/raft/directory/people.h"
#include "tests/unit/raft/directory/support.h"

#include <malloc.h>
#include <stdio.h>

#define USERS       100000u
#define DIRECTORIES 10000u

static size_t heap_bytes(void)
{
    struct mallinfo2 heap = mallinfo2();
    return heap.uordblks + heap.hblkhd;
}

/* A test calls this before it allocates, because a skip frees nothing. */
static void require_statistics(void)
{
    if (mallinfo2().uordblks == 0)
        cr_skip_test("this allocator has no statistics");
}

static void expect_small_users(uint64_t directories)
{
    require_statistics();
    struct state *state = people_state(directories);
    size_t before = heap_bytes();
    people_create(state, USERS, directories);
    size_t each = (heap_bytes() - before) / USERS;
    cr_assert(eq(u64, directory_count_users(state_view(state)), USERS));
    cr_assert(le(sz, each, 220));
    cr_assert(gt(sz, each, 20 + 24), "the measurement misses the users");
    state_free(state);
}

TestSuite(sizes, .timeout = 120);

Test(sizes, a_user_takes_at_most_220_bytes, .description = "slow")
{
    expect_small_users(1);
}

Test(sizes, a_user_takes_at_most_220_bytes_among_10000_directories, .description = "slow")
{
    expect_small_users(DIRECTORIES);
}

/* `padding` is the length of an attribute that no index has. */
static void expect_small_documents(int padding)
{
    require_statistics();
    struct state *state = people_state(1);
    size_t before = heap_bytes(), json_bytes = 0;
    for (uint64_t i = 0; i < USERS / 10; i++) {
        char json[4096], text[37] = {0};
        struct writer letters = writer_of(text, 36);
        for (uint64_t part = 0; part < 3; part++)
            people_put_letters(&letters, 3 * i + part, 12);
        int len = snprintf(json, sizeof(json),
                           "{\"userName\":\"%.12s@example.org\",\"externalId\":\"%s\","
                           "\"displayName\":\"%.20s\",\"emails\":[{\"value\":\"%.12s@example.org"
                           "\"},{\"value\":\"%.12s@example.com\"}],\"title\":\"%*s\","
                           "\"active\":true}",
                           text, text, text + 12, text, text + 24, padding, "");
        struct users_scim scim = {SCIM_CREATE, ITEM_USER, .change = bytes_of(json, (size_t)len)};
        people_apply(state, (struct users_command){.kind = USERS_SCIM, .scim = scim},
                     USERS_SCIM_DONE);
        json_bytes += (size_t)len;
    }
    size_t each = (heap_bytes() - before) / (USERS / 10), json_each = json_bytes / (USERS / 10);
    cr_assert(le(sz, each, json_each * 13 / 10 + 400));
    cr_assert(gt(sz, each, json_each), "the measurement misses the users");
    state_free(state);
}

Test(sizes, a_scim_user_takes_at_most_1_3_times_its_json_and_400_bytes, .description = "slow")
{
    for (int padding = 0; padding < 3000; padding = 2 * padding + 100)
        expect_small_documents(padding);
}

Test(sizes, an_empty_directory_takes_at_most_2_kib)
{
    require_statistics();
    size_t before = heap_bytes();
    struct state *state = people_state(DIRECTORIES);
    cr_assert(le(sz, (heap_bytes() - before) / DIRECTORIES, 2048));
    cr_assert(eq(u64, directory_count(state_view(state)), DIRECTORIES));
    state_free(state);
}
