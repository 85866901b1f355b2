/*
 * Thousands of inactive users can share an email or an external ID, for example if leavers are
 * moved to one mailbox. A search for the active user with that value must not read them all.
 *
 * So INDEX_LEAVERS repeats the keys by which other indexes find an inactive user's main email and
 * external ID. For one value, both indexes then list ascending ids:
 *
 *     all users   3  4  7  8  9
 *     leavers     3  4  8  9
 *
 * The lists agree before the first active user, and differ from there on. A binary search by rank
 * finds that position. Active users take no room here.
 */
#ifndef ROLLCALL_DIRECTORY_LEAVER_INDEX_H
#define ROLLCALL_DIRECTORY_LEAVER_INDEX_H

#include "raft/directory/store/view.h"

/* Adds or removes the copy of an inactive user's key, which is `prefix` followed by `id`. */
void leaver_index(struct map *indexes, bool add, struct writer prefix, uint64_t id);
/* Returns `id` if its key has no copy, or else the next id under `prefix` without one, or 0. */
uint64_t leaver_index_pass(const struct state_view *view, struct writer prefix, uint64_t id);

#endif
