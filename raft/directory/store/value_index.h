/*
 * INDEX_VALUES indexes the names, emails, external ids and employee numbers in documents. It stores
 * hashes, so a long value takes no more room than a short one. Callers must compare the value of
 * each row they find.
 */
#ifndef ROLLCALL_DIRECTORY_VALUE_INDEX_H
#define ROLLCALL_DIRECTORY_VALUE_INDEX_H

#include "raft/directory/protocol/fold.h"
#include "raft/directory/store/view.h"

/* The indexed attributes. External ids are case-sensitive, and the others are folded (fold.h). */
enum value_kind {
    VALUE_USER_NAME,
    VALUE_EMAIL,
    VALUE_USER_EXTERNAL_ID,
    VALUE_GROUP_NAME,
    VALUE_GROUP_EXTERNAL_ID,
    VALUE_EMPLOYEE_NUMBER, /* only of active users, so that a search passes over no leavers */
    VALUE_GROUP_PAIR,      /* a group's displayName and externalId, combined in one key */
};

#define VALUE_FOLDED_BYTES_MAX (FOLD_GROWTH * RESOURCE_DOCUMENT_BYTES_MAX)
struct bytes value_fold(uint8_t buffer[VALUE_FOLDED_BYTES_MAX], struct bytes text);

/* Adds or removes the index rows of a user or a group. */
void value_index(struct map *indexes, bool add, const struct row *row);
/* Returns true if two versions of a user or a group agree in all indexed attributes other than
 * the employee number. That number is indexed only while a user is active. */
bool value_index_is_same(const struct row *a, const struct row *b);
/* Updates the index rows of the employee number. For two versions of a row that pass
 * value_index_is_same, it replaces both calls of value_index. */
void value_index_update_number(struct map *indexes, const struct row *old, const struct row *now);
/* Returns the index key of a value, without the final id. Here and below, the caller must already
 * have folded `value`, unless it is an external id. */
struct writer value_key(uint8_t buffer[MAP_KEY_MAX], uint64_t directory, enum value_kind kind,
                        struct bytes value);
/* Returns a single-valued attribute's text, folded as for the index. The next call may overwrite
 * it. */
struct bytes value_of_row(const struct row *row, enum value_kind kind);
/* Begins the key of VALUE_GROUP_PAIR for a group. */
struct writer value_pair_key(uint8_t buffer[MAP_KEY_MAX], const struct row *row);
/* Returns true if the row's attribute is a single string with this value. */
bool value_is(const struct row *row, enum value_kind kind, struct bytes value);

#endif
