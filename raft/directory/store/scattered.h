/*
 * Some index rows are in a very different order from their table: names, hashes, and a user's
 * groups and events. Inserting these "scattered" rows one by one causes CPU cache misses, so a load
 * collects them in a batch and inserts them in sorted order.
 */
#ifndef ROLLCALL_DIRECTORY_SCATTERED_H
#define ROLLCALL_DIRECTORY_SCATTERED_H

#include "raft/map/batch.h"

/* Adds or removes a scattered index row, whose value is empty. */
void scattered_set(struct map *indexes, bool add, struct bytes key);

/* Makes scattered_set on this thread collect rows in `batch` instead of inserting them. Pass NULL
 * to stop collecting. While collecting, callers must not remove rows, and must always pass the same
 * map. A collected row may be missing from that map until scattered_flush. */
void scattered_collect(struct map_batch *batch);
void scattered_flush(struct map_batch *batch, struct map *indexes);

#endif
