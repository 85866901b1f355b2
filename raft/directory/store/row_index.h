/* The index rows that belong to a row of any table (view.h lists their keys). */
#ifndef ROLLCALL_DIRECTORY_ROW_INDEX_H
#define ROLLCALL_DIRECTORY_ROW_INDEX_H

#include "raft/directory/store/tables.h"

/* Adds or removes the index rows of a row. If `texts` is false, it skips the names, emails and
 * external ID of a user or a group. */
void row_index(struct map *indexes, bool add, const struct row *row, bool texts);

/* Returns true if two versions of a user or a group have the same indexed texts. */
bool row_index_has_same_texts(const struct row *a, const struct row *b);

#endif
