/*
 * A block packs consecutive rows of one table into one field of the table's Redis hash. The field
 * is named after the block's first row. Its value stores each row as:
 *
 *     shared  suffix_length  value_length  suffix  value
 *
 * The key is `shared` bytes of the key before it, and then the suffix. The numbers are LEB128. The
 * CRC-32C of all rows follows them, so that damage is not taken for a field of a later version.
 *
 * The map `firsts` holds the key of each block's first row. The rules:
 *  1. A block holds all rows of its table from its first key up to the next first key. So each row
 *     is in exactly one block, and no block keeps the old value of a changed or erased row.
 *  2. A block has 1 to 2 * BLOCK_ROWS rows, and ends with the row that reaches BLOCK_BYTES. So a
 *     changed row costs a bounded rewrite, whatever keys and values a customer chooses.
 *
 * For example, blocks begin at the events 1, 65 and 129. Event 1 expires and event 150 is added. A
 * save removes the fields 1 and 129, and writes the field 2 (2 to 64) and the field 129 (129 to
 * 150). Blocks are never joined, so at worst each row has a field of its own.
 */
#ifndef ROLLCALL_REDIS_BLOCKS_H
#define ROLLCALL_REDIS_BLOCKS_H

#include "raft/map/map.h"

#define BLOCK_ROWS  64u
#define BLOCK_BYTES 4096u

/* The key range [first, end) of a block. Both keys point into the buffers below. */
struct block_span {
    bool exists; /* If false, the range lies before the table's first block. */
    struct bytes first, end;
    uint8_t first_buffer[MAP_KEY_MAX], end_buffer[MAP_KEY_MAX];
};

/* Finds the block to which a key belongs. The key need not be that of a row. */
void block_find(const struct map *firsts, struct bytes key, struct block_span *ret_span);
struct map_range block_ranks(const struct block_span *span, const struct map *rows);

/* Writes one block from the beginning of the range, and returns the number of its rows. */
uint64_t block_put(struct writer *out, const struct map *rows, struct map_range range);

struct block_reader {
    struct reader in;
    size_t key_len;
    uint8_t key[MAP_KEY_MAX];
};

/* Returns false if the block has no rows or a wrong checksum. */
bool block_open(struct block_reader *reader, struct bytes block);
/*
 * Reads the block's next row, which is within MAP_KEY_MAX and MAP_VALUE_MAX. Returns false at the
 * end of the block, and for an invalid row, which also sets `reader->in.bad`.
 */
bool block_next(struct block_reader *reader, struct map_row *ret_row);

#endif
