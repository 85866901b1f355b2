#include "raft/redis/blocks.h"

#include "raft/base/crc32c.h"

#include <string.h>

/*
 * Copies the key at position `rank` of `firsts` into `buffer`. Returns false if there is no such
 * key, or if it belongs to another table.
 */
static bool copy_key(const struct map *firsts, uint64_t rank, uint8_t table, uint8_t *buffer,
                     struct bytes *ret_key)
{
    struct map_cursor cursor;
    struct map_row row;
    map_seek(&cursor, firsts, (struct map_range){rank, rank + 1});
    if (!map_next(&cursor, &row) || row.key.at[0] != table)
        return false;
    *ret_key = bytes_of(memcpy(buffer, row.key.at, row.key.len), row.key.len);
    return true;
}

void block_find(const struct map *firsts, struct bytes key, struct block_span *ret_span)
{
    struct block_span *span = ret_span;
    uint8_t table = key.at[0];
    uint64_t next = map_rank_after(firsts, key);
    span->first_buffer[0] = table;
    span->end_buffer[0] = (uint8_t)(table + 1);
    span->first = bytes_of(span->first_buffer, 1);
    span->end = bytes_of(span->end_buffer, 1);
    span->exists = next > 0 && copy_key(firsts, next - 1, table, span->first_buffer, &span->first);
    (void)copy_key(firsts, next, table, span->end_buffer, &span->end);
}

struct map_range block_ranks(const struct block_span *span, const struct map *rows)
{
    return (struct map_range){map_rank(rows, span->first), map_rank(rows, span->end)};
}

static void put_length(struct writer *out, size_t length)
{
    for (; length >= 0x80; length >>= 7)
        put_u8(out, (uint8_t)(length | 0x80));
    put_u8(out, (uint8_t)length);
}

static size_t get_length(struct reader *in, size_t max)
{
    size_t length = 0;
    uint8_t byte = 0x80;
    for (unsigned shift = 0; shift < 21 && byte >= 0x80; shift += 7) {
        byte = get_u8(in);
        length |= (size_t)(byte & 0x7f) << shift;
    }
    in->bad |= byte >= 0x80 || length > max;
    return in->bad ? 0 : length;
}

uint64_t block_put(struct writer *out, const struct map *rows, struct map_range range)
{
    uint8_t last[MAP_KEY_MAX];
    size_t last_len = 0, end = writer_len(out) + BLOCK_BYTES;
    const uint8_t *start = out->at;
    uint64_t count = 0;
    struct map_cursor cursor;
    /*
     * A range of up to 2 * BLOCK_ROWS rows is not split by its row count. If the limit were
     * BLOCK_ROWS, adding a row to a full block would split off a block of one row.
     */
    if (range.end - range.first > UINT64_C(2) * BLOCK_ROWS)
        range.end = range.first + BLOCK_ROWS;
    map_seek(&cursor, rows, range);
    for (struct map_row row; writer_len(out) < end && map_next(&cursor, &row); count++) {
        size_t shared = 0;
        while (shared < last_len && shared < row.key.len && last[shared] == row.key.at[shared])
            shared++;
        put_length(out, shared);
        put_length(out, row.key.len - shared);
        put_length(out, row.value.len);
        put_raw(out, bytes_from(row.key, shared));
        put_raw(out, row.value);
        memcpy(last, row.key.at, row.key.len);
        last_len = row.key.len;
    }
    put_u32(out, crc32c(0, writer_since(out, start)));
    return count;
}

bool block_open(struct block_reader *reader, struct bytes block)
{
    struct reader in = reader_of(block);
    if (block.len <= sizeof(uint32_t))
        return false;
    struct bytes rows = get_raw(&in, block.len - sizeof(uint32_t));
    reader->in = reader_of(rows);
    reader->key_len = 0;
    return get_u32(&in) == crc32c(0, rows);
}

bool block_next(struct block_reader *reader, struct map_row *ret_row)
{
    struct reader *in = &reader->in;
    if (reader_left(in) == 0)
        return false;
    size_t shared = get_length(in, reader->key_len);
    size_t suffix_len = get_length(in, MAP_KEY_MAX - shared);
    size_t value_len = get_length(in, MAP_VALUE_MAX);
    struct bytes suffix = get_raw(in, suffix_len), value = get_raw(in, value_len);
    /* Keys must ascend: a key extends the previous one, or its first differing byte is greater. */
    in->bad |= suffix.len == 0 || (shared < reader->key_len && suffix.at[0] <= reader->key[shared]);
    if (in->bad)
        return false;
    memcpy(reader->key + shared, suffix.at, suffix.len);
    reader->key_len = shared + suffix.len;
    *ret_row = (struct map_row){bytes_of(reader->key, reader->key_len), value};
    return true;
}
