#include "raft/directory/store/leaver_index.h"

#include "raft/directory/protocol/key.h"
#include "raft/directory/store/scattered.h"

static struct writer copy_of(uint8_t buffer[MAP_KEY_MAX], struct writer prefix)
{
    struct writer key = writer_of(buffer, MAP_KEY_MAX);
    put_u8(&key, INDEX_LEAVERS);
    put_raw(&key, writer_bytes(&prefix));
    return key;
}

void leaver_index(struct map *indexes, bool add, struct writer prefix, uint64_t id)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = copy_of(buffer, prefix);
    key_put_number(&key, id);
    assert(!key.bad);
    scattered_set(indexes, add, writer_bytes(&key));
}

/* Consecutive index keys that differ only in their final id. */
struct id_list {
    const struct map *indexes;
    size_t prefix_len;
    uint64_t first_rank, count;
};

static struct id_list ids_after(const struct map *indexes, struct writer key, uint64_t after)
{
    size_t prefix_len = writer_len(&key);
    uint64_t end = map_prefix(indexes, writer_bytes(&key)).end;
    key_put_number(&key, after);
    uint64_t first = map_rank_after(indexes, writer_bytes(&key));
    return (struct id_list){indexes, prefix_len, first, end - first};
}

static uint64_t id_at(const struct id_list *list, uint64_t position)
{
    struct map_cursor cursor;
    struct map_row row;
    uint64_t rank = list->first_rank + position;
    map_seek(&cursor, list->indexes, (struct map_range){rank, rank + 1});
    bool found = map_next(&cursor, &row);
    assert(found && position < list->count);
    struct reader in = reader_of(bytes_from(row.key, list->prefix_len));
    return key_get_number(&in);
}

uint64_t leaver_index_pass(const struct state_view *view, struct writer prefix, uint64_t id)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct bytes value;
    struct writer copy = copy_of(buffer, prefix);
    key_put_number(&copy, id);
    if (!map_get(&view->indexes, writer_bytes(&copy), &value))
        return id;
    struct id_list all = ids_after(&view->indexes, prefix, id);
    struct id_list leavers = ids_after(&view->indexes, copy_of(buffer, prefix), id);
    if (all.count == leavers.count)
        return 0;
    uint64_t low = 0, high = leavers.count;
    while (low < high) {
        uint64_t middle = (low + high) / 2;
        if (id_at(&all, middle) == id_at(&leavers, middle))
            low = middle + 1;
        else
            high = middle;
    }
    return id_at(&all, low);
}
