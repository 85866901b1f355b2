/*
 * Seeded runs of the map against a naive model: a sorted array of all keys that a run may use, and
 * for each version an array that tells which value each key has.
 */
#include "raft/map/map.h"

#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#include "raft/map/page.h"
#include "tests/unit/raft/core/support.h"

#define KEYS_MAX 12000u
#define VERSIONS 8u
#define ABSENT   0u

/* The lengths of the values, by their number. Value n begins at byte n of `run.noise`. */
static const uint32_t value_len[] = {0, 0, 1, 1, 8, 60, MAP_INLINE_MAX, MAP_INLINE_MAX + 1, 300};

struct version {
    struct map map;
    uint8_t value[KEYS_MAX]; /* by key */
};

static struct {
    struct chance chance;
    uint8_t noise[MAP_KEY_MAX];
    uint32_t keys;
    struct bytes key[KEYS_MAX];
    uint8_t key_bytes[1 << 20];
    struct version version[VERSIONS]; /* most changes go to version 0 */
} run;

static uint32_t below(uint32_t bound)
{
    assert(bound > 0);
    return (uint32_t)chance_below(&run.chance, bound);
}

static struct bytes value(uint32_t number)
{
    return bytes_of(run.noise + number, value_len[number]);
}

static int compare_keys(const void *left, const void *right)
{
    const struct bytes *a = left, *b = right;
    for (size_t i = 0; i < a->len && i < b->len; i++)
        if (a->at[i] != b->at[i])
            return a->at[i] - b->at[i];
    return (int)a->len - (int)b->len;
}

/* Keys are one of four stems and a tail of few letters, so many are prefixes of others. */
static void make_keys(uint32_t count, uint32_t stem_max)
{
    static const uint8_t letters[] = {0x00, 0x01, 0x7f, 0x80, 0xff};
    struct writer out = writer_of(run.key_bytes, sizeof(run.key_bytes));
    for (uint32_t k = 0; k < count; k++) {
        uint32_t stem = stem_max * below(4) / 3, len = stem + below(12);
        run.key[k] = bytes_of(out.at, len);
        put_raw(&out, bytes_of(run.noise, stem));
        for (uint32_t i = stem; i < len; i++)
            put_u8(&out, letters[below(sizeof(letters))]);
    }
    must(!out.bad);
    qsort(run.key, count, sizeof(run.key[0]), compare_keys);
    run.keys = 0;
    for (uint32_t k = 0; k < count; k++)
        if (run.keys == 0 || !bytes_equal(run.key[k], run.key[run.keys - 1]))
            run.key[run.keys++] = run.key[k];
}

static void set(struct version *version, uint32_t k, uint32_t number)
{
    struct bytes found;
    bool present = version->value[k] != ABSENT;
    must(map_get(&version->map, run.key[k], &found) == present);
    must(!present || bytes_equal(found, value(version->value[k])));
    if (number == ABSENT)
        must(map_delete(&version->map, run.key[k]) == present);
    else
        must(map_put(&version->map, run.key[k], value(number)) == !present);
    version->value[k] = number;
}

static bool is_row(struct map_row row, const struct version *version, uint32_t k)
{
    return bytes_equal(row.key, run.key[k]) && bytes_equal(row.value, value(version->value[k]));
}

static void check_rows(const struct version *version)
{
    struct map_cursor cursor;
    struct map_row row;
    uint64_t count = 0, digest = 0;
    map_check(&version->map, VERSIONS);
    map_seek(&cursor, &version->map, (struct map_range){0, UINT64_MAX});
    for (uint32_t k = 0; k < run.keys; k++) {
        if (version->value[k] == ABSENT)
            continue;
        must(map_next(&cursor, &row) && is_row(row, version, k));
        count++;
        digest += map_row_hash(run.key[k], value(version->value[k]));
    }
    must(!map_next(&cursor, &row));
    must(version->map.count == count && version->map.digest == digest);
}

/* Takes key `from` as a prefix, and compares its ranks and a walk over its range. */
static void check_prefix(const struct version *version, uint32_t from)
{
    struct bytes prefix = run.key[from];
    uint64_t rank = 0;
    for (uint32_t k = 0; k < from; k++)
        rank += version->value[k] != ABSENT;
    struct map_range range = map_prefix(&version->map, prefix);
    must(range.first == rank && map_rank(&version->map, prefix) == rank);
    must(map_rank_after(&version->map, prefix) == rank + (version->value[from] != ABSENT));

    struct map_cursor cursor;
    struct map_row row;
    uint32_t next = from;
    while (next < run.keys && version->value[next] == ABSENT)
        next++;
    must(map_find_from(&version->map, prefix, 0, cursor.key, &row) == (next < run.keys));
    must(next == run.keys || is_row(row, version, next));
    must(map_find_from(&version->map, prefix, prefix.len, cursor.key, &row) == (rank < range.end));

    map_seek(&cursor, &version->map, range);
    for (uint32_t k = from; k < run.keys && run.key[k].len >= prefix.len &&
                            memcmp(run.key[k].at, prefix.at, prefix.len) == 0;
         k++) {
        if (version->value[k] == ABSENT)
            continue;
        must(map_next(&cursor, &row) && is_row(row, version, k));
        rank++;
    }
    must(!map_next(&cursor, &row) && range.end == rank);
}

/* Changes version 0, which may share its pages with the others, between the steps. */
static enum map_step next_change(struct map_diff *diff, struct map_row *ret_row)
{
    enum map_step step;
    do {
        if (below(64) == 0)
            set(&run.version[0], below(run.keys), below(ARRAY_LEN(value_len)));
        step = map_diff_next(diff, ret_row);
    } while (step == MAP_STEP_SAME);
    return step;
}

static void check_difference(const struct version *old, const struct version *now)
{
    struct map_diff diff;
    struct map_row row;
    map_diff_begin(&diff, &old->map, &now->map);
    for (uint32_t k = 0; k < run.keys; k++) {
        if (old->value[k] == now->value[k])
            continue;
        enum map_step step = next_change(&diff, &row);
        if (now->value[k] == ABSENT)
            must(step == MAP_STEP_REMOVED && is_row(row, old, k));
        else
            must(step == (old->value[k] == ABSENT ? MAP_STEP_ADDED : MAP_STEP_CHANGED) &&
                 is_row(row, now, k));
    }
    must(next_change(&diff, &row) == MAP_STEP_END);
}

/* Puts, deletes or does both: on few keys or many, ascending, descending or at random. */
static void change_some(struct version *version)
{
    uint32_t count = 1 + below(below(2) ? 8 : run.keys), order = below(3), kind = below(3);
    for (uint32_t i = 0, k = below(run.keys); i < count; i++) {
        bool puts = kind == 0 || (kind == 1 && below(2));
        set(version, k, puts ? 1 + below(ARRAY_LEN(value_len) - 1) : ABSENT);
        k = (order == 0 ? k + 1 : order == 1 ? k + run.keys - 1 : below(run.keys)) % run.keys;
    }
}

static void pin_first(struct version *pin)
{
    map_drop(&pin->map);
    *pin = run.version[0];
    pin->map = map_pin(&run.version[0].map);
}

/* Empties a stretch of keys and fills it with several runs in turn, which pins interrupt. */
static void play_runs(struct version *pin)
{
    uint32_t runs = 1 + below(6), from = below(run.keys), len = below(run.keys - from) / runs;
    for (uint32_t i = 0; i < runs * len; i++)
        set(&run.version[0], from + i, ABSENT);
    for (uint32_t i = 0; i < runs * len; i++) {
        if (below(len) == 0)
            pin_first(pin);
        set(&run.version[0], from + i % runs * len + i / runs, 1 + below(ARRAY_LEN(value_len) - 1));
    }
    check_rows(&run.version[0]);
    check_rows(pin);
}

static void play_round(void)
{
    struct version *pin = &run.version[1 + below(VERSIONS - 1)];
    struct version *other = &run.version[1 + below(VERSIONS - 1)];
    if (below(4) == 0)
        play_runs(pin);
    if (below(2))
        pin_first(pin);
    struct version *changed = below(4) ? &run.version[0] : pin;
    change_some(changed);
    check_rows(changed);
    check_rows(other);
    for (int i = 0; i < 8; i++)
        check_prefix(changed, below(run.keys));
    check_difference(other, pin);
}

/* Returns the height of the map when it has all keys. */
static uint32_t play(uint64_t seed, uint32_t keys, uint32_t stem_max, uint32_t rounds)
{
    memset(&run, 0, sizeof(run));
    run.chance.state = seed;
    for (uint32_t i = 0; i < sizeof(run.noise); i++)
        run.noise[i] = i < ARRAY_LEN(value_len) ? i : below(256);
    make_keys(keys, stem_max);

    struct version *first = &run.version[0];
    for (uint32_t k = 0; k < run.keys; k++)
        set(first, k, 1 + k % (ARRAY_LEN(value_len) - 1));
    uint32_t height = first->map.root->level + 1u;
    for (uint32_t round = 0; round < rounds; round++)
        play_round();

    for (uint32_t v = 1; v < VERSIONS; v++)
        map_drop(&run.version[v].map);
    map_check(&first->map, 1);
    for (uint32_t i = 0; i < run.keys; i++)
        set(first, seed % 2 ? i : run.keys - 1 - i, ABSENT);
    must(first->map.root == nullptr && first->map.count == 0 && first->map.digest == 0);
    return height;
}

/* glibc counts its cache of small free blocks as used, so that cache is filled first. */
static size_t allocated_bytes(void)
{
    for (size_t size = 8; size <= 1040; size += 16) {
        void *volatile block[32];
        for (size_t i = 0; i < ARRAY_LEN(block); i++)
            block[i] = malloc(size);
        for (size_t i = 0; i < ARRAY_LEN(block); i++)
            free(block[i]);
    }
    return mallinfo2().uordblks;
}

Test(map_model, small_maps_agree_with_the_model_and_leak_nothing)
{
    size_t before = allocated_bytes();
    for (uint64_t seed = 1; seed <= 40; seed++)
        play(seed, 10 * seed, seed % 7, 60);
    must(allocated_bytes() <= before + 16384);
}

Test(map_model, maps_of_three_levels_agree_with_the_model, .description = "slow")
{
    for (uint64_t seed = 101; seed <= 103; seed++)
        must(play(seed, KEYS_MAX, 9, 40) == 3);
}

Test(map_model, maps_with_long_common_prefixes_agree_with_the_model)
{
    for (uint64_t seed = 201; seed <= 204; seed++)
        play(seed, 800, MAP_KEY_MAX - 11, 30);
}
