/* The map's promises about cost and its edges. model_test.c compares its results with a model. */
#include "raft/map/map.h"

#include <malloc.h>
#include <string.h>

#include "raft/base/siphash.h"
#include "raft/map/page.h"
#include "tests/unit/raft/core/support.h"

#define ROWS 100000u

struct number_key {
    uint8_t at[4];
};

static struct number_key key_of(uint32_t n)
{
    return (struct number_key){{n >> 24, n >> 16, n >> 8, n}};
}

#define KEY(n)  bytes_of(key_of(n).at, 4)
#define TEXT(s) bytes_of_text(s)

static struct map ascending(uint32_t count)
{
    struct map map = {0};
    for (uint32_t n = 0; n < count; n++) {
        struct number_key key = key_of(n);
        must(map_put(&map, bytes_of(&key, sizeof(key)), TEXT("value")));
    }
    return map;
}

static struct bytes value_of(const struct map *map, struct bytes key)
{
    struct bytes value = {0};
    must(map_get(map, key, &value));
    return value;
}

Test(map, an_empty_map_has_no_rows_and_the_empty_key_is_a_key)
{
    struct map map = {0};
    struct bytes none = {0}, value;
    struct map_cursor cursor;
    struct map_row row;
    map_seek(&cursor, &map, map_prefix(&map, none));
    must(!map_next(&cursor, &row) && !map_get(&map, none, &value) && !map_delete(&map, none));

    must(map_put(&map, none, none) && !map_put(&map, none, none));
    must(value_of(&map, none).len == 0 && map_prefix(&map, none).end == 1);
    must(map_delete(&map, none) && map.root == nullptr && map.digest == 0);
}

Test(map, the_longest_key_is_found_and_a_longer_one_is_only_ranked)
{
    static uint8_t ones[MAP_VALUE_MAX];
    memset(ones, 0xff, sizeof(ones));
    struct bytes longest = bytes_of(ones, MAP_KEY_MAX), longer = bytes_of(ones, MAP_KEY_MAX + 1);
    struct map map = {0};
    map_put(&map, longest, bytes_of(ones, sizeof(ones)));
    struct bytes value = value_of(&map, longest);
    must(bytes_equal(value, bytes_of(ones, sizeof(ones))));
    must(!map_get(&map, longer, &value) && !map_delete(&map, longer));
    struct map_range all = map_prefix(&map, bytes_of(ones, 1)), none = map_prefix(&map, longer);
    must(all.first == 0 && all.end == 1 && none.first == 1 && none.end == 1);
    map_drop(&map);
}

Test(map, ascending_keys_fill_their_pages)
{
    struct map map = ascending(ROWS);
    must(map_check(&map, 1) <= ROWS / (MAP_PAGE_ROWS_MAX - 3));
    map_drop(&map);
}

Test(map, runs_in_the_middle_fill_their_pages)
{
    struct map map = {0};
    for (uint32_t n = 0; n < ROWS; n++)
        map_put(&map, KEY(n % 5 * ROWS + n / 5), TEXT("value"));
    must(map_check(&map, 1) <= ROWS / (MAP_PAGE_ROWS_MAX - MAP_LEAF_ROWS_MIN - 2));
    map_drop(&map);
}

/* map_check asserts the least rows and the most spare room of each page. */
Test(map, runs_that_break_off_leave_no_sparse_pages)
{
    static const uint8_t value[MAP_INLINE_MAX];
    struct map map = {0};
    for (uint32_t len = 700; len > 0; len -= 7) {
        for (uint32_t n = 0; n < len; n++)
            map_put(&map, KEY(2000 * len + 2 * n), bytes_of(value, sizeof(value)));
        map_put(&map, KEY(2000 * len + 2 * len - 3), TEXT(""));
    }
    map_check(&map, 1);
    for (uint32_t n = 0; n < 1000 * 701; n++)
        if (n % 7 != 0)
            map_delete(&map, KEY(2 * n));
    map_check(&map, 1);
    map_drop(&map);
}

Test(map, one_long_row_at_the_end_of_a_run_reserves_little)
{
    uint8_t longest[MAP_KEY_MAX] = {0xff};
    struct map map = ascending(10 * (MAP_PAGE_ROWS_MAX - 1) + MAP_LEAF_ROWS_MIN);
    map_put(&map, bytes_of(longest, sizeof(longest)), TEXT(""));
    struct map_page *last = map_page_link(map.root, map.root->count - 1u)->page;
    must(malloc_usable_size(last) < 10 * sizeof(longest));
    map_drop(&map);
}

Test(map, a_key_or_a_value_may_be_borrowed_from_a_leaf_that_is_edited_in_place)
{
    struct map map = ascending(1000);
    map_put(&map, KEY(502), KEY(500));
    map_delete(&map, KEY(500));
    map_put(&map, value_of(&map, KEY(502)), TEXT("first"));
    must(bytes_equal(value_of(&map, KEY(500)), TEXT("first")));
    map_delete(&map, KEY(500));
    map_put(&map, KEY(500), value_of(&map, KEY(502)));
    must(bytes_equal(value_of(&map, KEY(500)), KEY(500)));
    map_drop(&map);
}

Test(map, a_page_is_copied_only_while_it_is_shared_and_a_long_value_never)
{
    static const uint8_t document[32768] = {1};
    struct map map = ascending(ROWS);
    map_put(&map, KEY(7), bytes_of(document, sizeof(document)));

    struct map pin = map_pin(&map);
    map_put(&map, KEY(8), TEXT("other"));
    must(map.root != pin.root && bytes_equal(value_of(&pin, KEY(8)), TEXT("value")));
    must(value_of(&map, KEY(7)).at == value_of(&pin, KEY(7)).at);

    const struct map_page *root = map.root;
    map_put(&map, KEY(9), TEXT("other"));
    must(map.root == root);
    map_drop(&pin);
    map_check(&map, 1);
    map_drop(&map);
}

Test(map, a_difference_skips_shared_pages)
{
    struct map old = ascending(ROWS), now = map_pin(&old);
    map_put(&now, KEY(ROWS / 2), TEXT("other"));
    struct map_diff diff;
    struct map_row row;
    uint32_t steps[MAP_STEP_REMOVED + 1] = {0};
    map_diff_begin(&diff, &old, &now);
    while (steps[MAP_STEP_END] == 0)
        steps[map_diff_next(&diff, &row)]++;
    must(steps[MAP_STEP_CHANGED] == 1 && steps[MAP_STEP_ADDED] + steps[MAP_STEP_REMOVED] == 0);
    must(steps[MAP_STEP_SAME] <= (old.root->level + 1u) * MAP_PAGE_ROWS_MAX);
    map_drop(&old);
    map_drop(&now);
}

Test(map, keys_and_values_may_be_borrowed_from_the_map)
{
    static const uint8_t document[1000] = {1, 2, 3};
    struct map map = {0};
    map_put(&map, TEXT("m"), TEXT("a key in front"));
    map_put(&map, value_of(&map, TEXT("m")), value_of(&map, TEXT("m")));
    must(bytes_equal(value_of(&map, TEXT("a key in front")), TEXT("a key in front")));

    map_put(&map, TEXT("m"), bytes_of(document, sizeof(document)));
    map_put(&map, TEXT("m"), bytes_of(value_of(&map, TEXT("m")).at + 1, 500));
    must(bytes_equal(value_of(&map, TEXT("m")), bytes_of(document + 1, 500)));
    map_check(&map, 1);
    map_drop(&map);
}

/* Stored digests depend on this formula. The tests of raft/base hold SipHash to its vectors. */
Test(map, the_digest_is_the_documented_sum)
{
    struct map map = {0};
    map_put(&map, TEXT("ab"), TEXT("c"));
    struct siphash_key key = {.low = siphash((struct siphash_key){0, 0}, TEXT("ab")), .high = 0};
    must(map.digest == siphash(key, TEXT("c")));
    must(map.digest != map_row_hash(TEXT("a"), TEXT("bc")));
    map_drop(&map);
}

Test(map, keeps_no_digest_if_it_is_unhashed_and_is_compared_by_its_rows)
{
    struct map hashed = ascending(1000), unhashed = {.unhashed = true};
    for (uint32_t n = 1001; n-- > 0;)
        must(map_put(&unhashed, KEY(n), TEXT("value")));
    must(!map_equal(&hashed, &unhashed));
    must(map_delete(&unhashed, KEY(1000)));
    must(map_equal(&hashed, &unhashed));
    must(unhashed.digest == 0 && hashed.digest != 0);
    (void)map_check(&unhashed, 1);
    must(!map_put(&unhashed, KEY(7), TEXT("other")));
    must(!map_equal(&hashed, &unhashed));
    map_drop(&hashed);
    map_drop(&unhashed);
}

Test(map, a_sum_has_a_row_unless_it_is_zero)
{
    struct map map = {0};
    struct bytes sum;
    map_add(&map, TEXT("sum"), 300);
    struct map pinned = map_pin(&map);
    map_add(&map, TEXT("sum"), -293);
    must(map_get(&map, TEXT("sum"), &sum) && bytes_equal(sum, bytes_of("\7\0\0\0\0\0\0", 8)));
    map_check(&map, 2);
    map_add(&map, TEXT("sum"), -7);
    map_add(&pinned, TEXT("sum"), -300);
    must(map.count == 0 && pinned.count == 0);
}
