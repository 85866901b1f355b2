/* The indexes from which the change feeds are read (view.h lists their keys). */
#ifndef ROLLCALL_DIRECTORY_CHANGE_INDEX_H
#define ROLLCALL_DIRECTORY_CHANGE_INDEX_H

#include "raft/directory/store/tables.h"

/* Adds a row to the change feeds' indexes, or removes it. Rows of unrelated tables are ignored. */
void change_index(struct map *indexes, bool add, const struct row *row);

/* Writes a key that consists of the number of an index or a table, and `count` numbers. */
#define CHANGE_KEY_BYTES_MAX 48u
struct bytes change_index_key(uint8_t buffer[CHANGE_KEY_BYTES_MAX], uint8_t index,
                              const uint64_t *numbers, size_t count);

/* Expands to the `numbers` and `count` arguments of change_index_key. */
#define NUMBERS(...) (const uint64_t[]){__VA_ARGS__}, ARRAY_LEN(((const uint64_t[]){__VA_ARGS__}))

#endif
