#include "raft/map/batch.h"

#include <stdlib.h>
#include <string.h>

#define PREFETCH_ROWS 8u

struct batch_entry {
    uint8_t head[MAP_BATCH_HEAD];
    uint32_t offset; /* of the row in `packed` */
};

static bool is_full(const struct map_batch *batch)
{
    return batch->len + 2 * batch->count * sizeof(struct batch_entry) >= MAP_BATCH_BYTES;
}

bool map_batch_add(struct map_batch *batch, struct map_row row)
{
    assert(!is_full(batch) && row.key.len <= MAP_KEY_MAX && row.value.len <= MAP_VALUE_MAX);
    size_t len = 2 * sizeof(uint32_t) + row.key.len + row.value.len;
    if (batch->len + len > batch->capacity) {
        batch->capacity = batch->len + batch->len / 2 + len;
        uint8_t *grown = realloc(batch->packed, batch->capacity);
        assert(grown != NULL && "out of memory");
        batch->packed = grown;
    }
    struct writer out = writer_of(batch->packed + batch->len, len);
    put_bytes(&out, row.key);
    put_bytes(&out, row.value);
    batch->len += len;
    batch->count++;
    return is_full(batch);
}

static struct map_row row_at(const struct map_batch *batch, size_t offset)
{
    struct reader in = reader_of(bytes_of(batch->packed + offset, batch->len - offset));
    struct bytes key = get_bytes(&in);
    return (struct map_row){key, get_bytes(&in)};
}

/* One pass of a radix sort: a stable counting sort by one byte of the heads. */
static void sort_by(size_t byte, const struct batch_entry *from, struct batch_entry *to,
                    size_t count)
{
    uint32_t starts[UINT8_MAX + 2] = {0};
    for (size_t i = 0; i < count; i++)
        starts[from[i].head[byte] + 1]++;
    for (size_t i = 1; i < ARRAY_LEN(starts); i++)
        starts[i] += starts[i - 1];
    for (size_t i = 0; i < count; i++)
        to[starts[from[i].head[byte]]++] = from[i];
}

/* Takes two zeroed arrays with an entry for each row, and returns the one that ends up sorted. */
static const struct batch_entry *sort(const struct map_batch *batch, struct batch_entry *entries,
                                      struct batch_entry *spare)
{
    uint8_t varies[MAP_BATCH_HEAD] = {0};
    for (size_t i = 0, offset = 0; i < batch->count; i++) {
        struct map_row row = row_at(batch, offset);
        memcpy(entries[i].head, row.key.at,
               row.key.len < MAP_BATCH_HEAD ? row.key.len : MAP_BATCH_HEAD);
        entries[i].offset = (uint32_t)offset;
        offset += 2 * sizeof(uint32_t) + row.key.len + row.value.len;
        for (size_t byte = 0; byte < MAP_BATCH_HEAD; byte++)
            varies[byte] |= entries[i].head[byte] ^ entries[0].head[byte];
    }
    for (size_t byte = MAP_BATCH_HEAD; byte-- > 0;) {
        if (varies[byte] == 0)
            continue;
        struct batch_entry *sorted = spare;
        sort_by(byte, entries, sorted, batch->count);
        spare = entries;
        entries = sorted;
    }
    return entries;
}

void map_batch_drain(struct map_batch *batch, void (*take)(void *context, struct map_row row),
                     void *context)
{
    if (batch->count == 0)
        return;
    struct batch_entry *memory = calloc(2 * batch->count, sizeof(*memory));
    assert(memory != NULL && "out of memory");
    const struct batch_entry *sorted = sort(batch, memory, memory + batch->count);
    for (size_t i = 0; i < batch->count; i++) {
        if (i + PREFETCH_ROWS < batch->count)
            __builtin_prefetch(batch->packed + sorted[i + PREFETCH_ROWS].offset);
        take(context, row_at(batch, sorted[i].offset));
    }
    free(memory);
    map_batch_drop(batch);
}

void map_batch_drop(struct map_batch *batch)
{
    free(batch->packed);
    *batch = (struct map_batch){0};
}
