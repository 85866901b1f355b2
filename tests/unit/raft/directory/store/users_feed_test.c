/* The change feed and searches, case by case; users_model_test.c compares it with arrays. */
#include "tests/unit/raft/directory/support.h"

#define KEPT 64u /* tombstones, of a state that remembers so many answers */

static void delete_user(struct state *state, uint64_t index, uint64_t number, uint64_t id)
{
    struct users_request request = {.id = request_id_of(number),
                                    .command = {.kind = USERS_DELETE, .delete = {.id = id}}};
    must(state_apply(state, index, &request).kind == USERS_DONE);
}

/* Users 1 to `count` by entries 2 to count + 1; tombstones begin with entry 1. */
static struct state *filled(uint64_t count)
{
    struct state *state = state_new(KEPT);
    state_skip(state, 1, FORMAT_ROWS);
    for (uint64_t i = 1; i <= count; i++)
        (void)create(state, i + 1, i, "name");
    return state;
}

static struct directory_row directory_of(const struct state *state)
{
    struct directory_row directory = {0};
    must(directory_find(state_view(state), bytes_of_text(DIRECTORY_DEFAULT), &directory));
    return directory;
}

static bool follow(const struct state *state, struct feed_position *place, uint32_t *ret_changes)
{
    static uint8_t at[100000];
    struct writer out = writer_of(at, sizeof(at));
    bool last = false;
    struct directory_row directory = directory_of(state);
    if (!feed_next(state_view(state), &directory, place, 0, &out, &last))
        return false;
    must(last && place->after == state_view(state)->index);
    struct reader in = reader_of(writer_bytes(&out));
    for (*ret_changes = 0; reader_left(&in) > 0; ++*ret_changes) {
        if (tombstone_is_next(&in))
            (void)tombstone_get(&in);
        else
            (void)user_get(&in);
    }
    return !in.bad;
}

/* All that are kept, and one more: the first goes, and its entry is the floor. */
Test(users_feed, goes_on_from_the_floor_and_from_no_entry_before_it)
{
    struct state *state = filled(KEPT + 2);
    uint64_t first = state_view(state)->index + 1;
    for (uint64_t id = 1; id <= KEPT + 2; id++)
        delete_user(state, first + id - 1, 1000 + id, id);
    cr_assert(eq(u64, directory_of(state).floor, first));
    struct feed_position at = {.after = first}, below = {.after = first - 1}, start = {.after = 0};
    struct feed_position copying = {.after = 2, .begin = first};
    uint32_t changes = 0;
    cr_assert(not(follow(state, &below, &changes)));
    cr_assert(eq(u64, below.after, first - 1));
    cr_assert(follow(state, &at, &changes));
    cr_assert(eq(u32, changes, KEPT + 1));
    cr_assert(follow(state, &copying, &changes), "what went before it began it never saw");
    cr_assert(eq(u32, changes, KEPT + 1));
    cr_assert(follow(state, &start, &changes));
    cr_assert(eq(u32, changes, 0), "who begins now hears nothing of who is gone");
    state_check(state);
    state_free(state);
}

Test(users_feed, forgets_a_deletion_after_a_month_of_the_logs_time)
{
    struct state *state = filled(3);
    delete_user(state, 10, 10, 1);
    struct users_request request = {.id = request_id_of(11),
                                    .time_ms = 1700000000000 + STATE_TOMBSTONES_MS - 1,
                                    .command = {.kind = USERS_DELETE, .delete = {.id = 9}}};
    (void)state_apply(state, 11, &request);
    cr_assert(eq(u64, directory_of(state).floor, 1));
    request.id = request_id_of(12);
    request.time_ms++;
    (void)state_apply(state, 12, &request);
    cr_assert(eq(u64, directory_of(state).floor, 10));
    state_check(state);
    state_free(state);
}

Test(users_feed, is_none_before_tombstones_begin)
{
    struct state *state = state_new(KEPT);
    struct feed_position place = {.after = 0};
    uint32_t changes;
    (void)create(state, 1, 1, "name");
    cr_assert(not(follow(state, &place, &changes)));
    state_skip(state, 2, FORMAT_TOMBSTONES);
    cr_assert(follow(state, &place, &changes));
    cr_assert(eq(u32, changes, 1));
    state_free(state);
}

/* Searches run on the node's loop, so each call does a bounded part of the work. */
Test(search, passes_over_many_other_spellings_step_by_step)
{
    const uint64_t others = 2 * SEARCH_ROWS_MAX + 1;
    struct state *state = filled(others);
    (void)create(state, others + 2, others + 2, "NAME");
    struct search search = {.kind = SEARCH_NAME, .sought = bytes_of_text("NAME")};
    bool last;
    for (uint64_t call = 1; call <= 2; call++) {
        must(search_next(state_view(state), &search, 1, nullptr, &last) == 0);
        must(!last && search.id == call * SEARCH_ROWS_MAX);
    }
    must(search_next(state_view(state), &search, 1, nullptr, &last) == 1);
    must(last && search.id == others + 1);
    state_free(state);
}

Test(search, tells_apart_names_that_differ_beyond_their_keys)
{
    char name[USER_NAME_BYTES_MAX + 1] = {0};
    struct state *state = filled(0);
    memset(name, 'a', USER_NAME_BYTES_MAX);
    (void)create(state, 2, 2, name);
    name[USER_NAME_BYTES_MAX - 1] = 'b';
    (void)create(state, 3, 3, name);
    struct search search = {.kind = SEARCH_NAME, .sought = bytes_of_text(name)};
    bool last;
    must(search_next(state_view(state), &search, 1, nullptr, &last) == 1 && search.id == 2);
    state_free(state);
}

/* A client may send any text in `from`. */
Test(search, stays_within_the_prefix_wherever_it_is_told_to_go_on)
{
    struct state *state = filled(2);
    (void)create(state, 4, 4, "b");
    (void)create(state, 5, 5, "z");
    struct search before = {SEARCH_PREFIX, 0, bytes_of_text("N"), 1, .text = bytes_of_text("a")};
    struct search behind = {SEARCH_PREFIX, 0, bytes_of_text("N"), 1, .text = bytes_of_text("\xff")};
    bool last;
    must(search_next(state_view(state), &before, 0, nullptr, &last) == 2 && last);
    must(search_next(state_view(state), &behind, 0, nullptr, &last) == 0 && last);
    state_free(state);
}
