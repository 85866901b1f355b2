/*
 * INDEX_VALUES: the names, emails and external ids in documents. It has hashes, so a long value
 * takes no more room than a short one, and whoever finds a row must compare its value.
 */
#ifndef ROLLCALL_DIRECTORY_VALUE_INDEX_H
#define ROLLCALL_DIRECTORY_VALUE_INDEX_H

#include "raft/directory/protocol/fold.h"
#include "raft/directory/store/view.h"

/* External ids are exact. Values of the other kinds are folded (fold.h). */
enum value_kind {
    VALUE_USER_NAME,
    VALUE_EMAIL,
    VALUE_USER_EXTERNAL_ID,
    VALUE_GROUP_NAME,
    VALUE_GROUP_EXTERNAL_ID,
    VALUE_GROUP_PAIR, /* of both, so that many groups may share either */
};

#define VALUE_FOLDED_BYTES_MAX (FOLD_GROWTH * RESOURCE_DOCUMENT_BYTES_MAX)
struct bytes value_fold(uint8_t buffer[VALUE_FOLDED_BYTES_MAX], struct bytes text);

/* Adds or removes the index rows of a user or a group. */
void value_index(struct map *indexes, bool add, const struct row *row);
/* Begins the key that an id completes. Here and below, `value` is folded if its kind is. */
struct writer value_key(uint8_t buffer[MAP_KEY_MAX], uint64_t directory, enum value_kind kind,
                        struct bytes value);
/* Returns the text of a single-valued attribute as the index has it, until the next call. */
struct bytes value_of_row(const struct row *row, enum value_kind kind);
/* Begins the key of VALUE_GROUP_PAIR for a group. */
struct writer value_pair_key(uint8_t buffer[MAP_KEY_MAX], const struct row *row);
/* Returns true if the row's attribute is a single string with this value. */
bool value_is(const struct row *row, enum value_kind kind, struct bytes value);

#endif
