/*
 * Most index rows have no value, and many are in a very different order from their table: names,
 * hashes, and a user's groups and events. Inserting these "scattered" rows one by one causes CPU
 * cache misses, so a load passes them to a builder, which sorts and inserts them in the background.
 */
#ifndef ROLLCALL_DIRECTORY_SCATTERED_H
#define ROLLCALL_DIRECTORY_SCATTERED_H

#include "raft/map/builder.h"

/* Adds or removes a scattered index row, whose value is empty. */
void scattered_set(struct map *indexes, bool add, struct bytes key);

/* Makes scattered_set on this thread add rows to `builder` instead of the indexes. Pass nullptr to
 * stop collecting. While collecting, callers must not remove rows. */
void scattered_collect(struct map_builder *builder);

#endif
