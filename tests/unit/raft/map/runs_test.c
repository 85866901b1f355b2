/* map_put_all against map_put, for rows that form runs, almost form them, or overlap the map. */
#include "raft/map/page.h"

#include "tests/unit/raft/core/support.h"

#include <stdio.h>

#define ROWS_MAX 200u

struct drawn_rows {
    size_t count;
    struct map_row at[ROWS_MAX];
    char keys[ROWS_MAX][MAP_KEY_MAX];
};

/* The keys mostly ascend. Some are repeated, out of order, very long, or have another value. */
static void draw(struct chance *chance, uint64_t span, struct drawn_rows *rows)
{
    static uint8_t text[3 * MAP_INLINE_MAX];
    for (size_t i = 0; i < sizeof(text); i++)
        text[i] = (uint8_t)i;
    uint64_t next = chance_below(chance, span), step = 1 + chance_below(chance, 3);
    rows->count = 1 + chance_below(chance, ROWS_MAX);
    for (size_t i = 0; i < rows->count; i++) {
        next += chance_below(chance, 100) == 0 ? 0 : step;
        unsigned number = chance_below(chance, 100) == 0 ? chance_below(chance, span) : next;
        int padding = number % 97 == 0 ? 1000 : number % 5;
        size_t len = snprintf(rows->keys[i], MAP_KEY_MAX, "%07u%*s", number, padding, "");
        size_t from = number % 7 + (chance_below(chance, 300) == 0);
        rows->at[i].key = bytes_of(rows->keys[i], len);
        rows->at[i].value = bytes_of(text + from, number % (2 * MAP_INLINE_MAX));
    }
}

static bool put_each(struct map *map, const struct drawn_rows *rows)
{
    bool agrees = true;
    for (const struct map_row *row = rows->at; row < rows->at + rows->count; row++) {
        struct bytes old;
        agrees &= !map_get(map, row->key, &old) || bytes_equal(old, row->value);
        map_put(map, row->key, row->value);
    }
    return agrees;
}

static void compare_with_single_puts(uint64_t seed, uint64_t span, unsigned rounds)
{
    static struct drawn_rows rows;
    struct chance chance = {seed};
    struct map runs = {.unhashed = seed % 2}, plain = runs, pinned = runs, pinned_plain = runs;
    for (unsigned round = 1; round <= rounds; round++) {
        draw(&chance, span, &rows);
        if (chance_below(&chance, 3) > 0) {
            must(map_put_all(&runs, rows.at, rows.count) == put_each(&plain, &rows));
        } else {
            for (size_t i = 0; i < rows.count; i++)
                must(map_delete(&runs, rows.at[i].key) == map_delete(&plain, rows.at[i].key));
        }
        must(runs.count == plain.count && runs.digest == plain.digest);
        if (round % (rounds / 10) != 0)
            continue;
        map_check(&runs, 2);
        map_check(&pinned, 2);
        must(map_equal(&runs, &plain) && map_equal(&pinned, &pinned_plain));
        map_drop(&pinned);
        map_drop(&pinned_plain);
        pinned = map_pin(&runs);
        pinned_plain = map_pin(&plain);
    }
    map_drop(&runs);
    map_drop(&plain);
    map_drop(&pinned);
    map_drop(&pinned_plain);
}

Test(map_runs, give_the_same_map_as_single_puts_and_leave_pinned_versions_alone)
{
    for (uint64_t seed = 0; seed < 200; seed++)
        compare_with_single_puts(seed, 2000, 10);
    for (uint64_t seed = 0; seed < 4; seed++)
        compare_with_single_puts(seed, 10000 << 2 * seed, 1000);
}

Test(map_runs, that_follow_each_other_fill_their_leaves)
{
    struct map map = {0};
    uint32_t keys[512];
    struct map_row rows[512];
    for (uint32_t first = 0; first < 300000; first += ARRAY_LEN(rows)) {
        for (uint32_t i = 0; i < ARRAY_LEN(rows); i++) {
            keys[i] = htobe32(first + i);
            rows[i] = (struct map_row){.key = bytes_of(&keys[i], sizeof(keys[i]))};
        }
        must(map_put_all(&map, rows, ARRAY_LEN(rows)));
    }
    must(map_check(&map, 1) < map.count / 60);
    map_drop(&map);
}
