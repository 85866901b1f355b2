#include "raft/map/batch.h"

#include "tests/unit/raft/core/support.h"

static void append(void *context, const struct map_row *rows, size_t count)
{
    struct map *map = context;
    for (size_t i = 0; i < count; i++) {
        must(map_rank_after(map, rows[i].key) == map->count);
        (void)map_put(map, rows[i].key, rows[i].value);
    }
}

Test(map_batch, gives_rows_back_sorted_and_equal_keys_in_their_order)
{
    struct map_batch batch = {0};
    struct map wanted = {0}, got = {0};
    for (uint32_t n = 0; n < 5000; n++) {
        uint64_t random = map_row_hash(bytes_of(&n, sizeof(n)), bytes_of_text(""));
        uint8_t key[MAP_BATCH_HEAD];
        for (size_t i = 0; i < sizeof(key); i++)
            key[i] = i % 3 == 1 && (random >> i & 1) != 0 ? UINT8_MAX : 1;
        struct map_row row = {{key, random % (sizeof(key) + 1)}, bytes_of(&n, sizeof(n))};
        (void)map_put(&wanted, row.key, row.value);
        must(!map_batch_add(&batch, row));
    }
    map_batch_drain(&batch, append, &got);
    must(map_equal(&got, &wanted));
    map_drop(&wanted);
    map_drop(&got);
}
