/*
 * What document.c, elements.c, filter.c and patch.c share. Each function adds its cost to `*work`,
 * in units of about a nanosecond. These costs decide PATCH_TOO_COSTLY, so all nodes must count
 * alike: a change to them needs a new cluster format.
 */
#ifndef ROLLCALL_DIRECTORY_DOCUMENT_PRIVATE_H
#define ROLLCALL_DIRECTORY_DOCUMENT_PRIVATE_H

#include "raft/directory/protocol/document.h"

#define NAME_OF(text) ((struct bytes){(const uint8_t *)(text), sizeof(text) - 1})

/* Returns the value with which `json` begins. */
struct bytes document_first_value(struct bytes json, uint64_t *work);
/* Gives the next item of an object or array. Its key has no quotes. */
bool document_next_item(struct reader *in, struct json_member *ret_item, uint64_t *work);
bool document_same_name(struct bytes a, struct bytes b);
/* Returns the offset of the member in the object with which `json` begins, or else that of the
 * closing brace. */
size_t document_find(struct bytes json, struct bytes name, uint64_t *work);
/* As document_member. */
struct bytes document_lookup(struct bytes json, struct bytes name, uint64_t *work);

/* Evaluates the filter of an operation. Its answer is void once `*work` exceeds PATCH_WORK_MAX. */
bool filter_selects(struct bytes filter, struct bytes element, uint64_t *work);

/* --- elements.c ------------------------------------------------------------------------------- */

/* How an attribute's `value` is compared. In a CUSTOM one it is caseless, and identifies only an
 * element with the sub-attributes of RFC 7643 §2.4: a list of `name` and `value` may repeat it. */
enum element_rule { ELEMENTS_CUSTOM, ELEMENTS_CASELESS, ELEMENTS_EXACT };
enum element_rule element_rule_of(struct bytes extension, struct bytes name);

/* Hashes, which are 0 for what is missing. Without `value`, an element has no identity. */
struct element_id {
    uint64_t value, type;
    uint64_t extras; /* of the members outside the schema; it is also part of `value`, by XOR */
};
/* An element that is no object is its own `value`. */
struct element_id element_id_of(enum element_rule rule, enum patch_rules rules,
                                struct bytes element, uint64_t *work);
/* Returns true for a sub-attribute that is never part of an identity, such as `display`. */
bool element_is_described_by(struct bytes name);

/* Begins a set for the elements of an array of so many bytes, ELEMENTS_MAX of them at most. Either
 * the first function below fills it, or the second. Their `id` has a value. */
#define ELEMENTS_MAX ((size_t)8192)
void elements_begin(size_t bytes, uint64_t *work);
/* Returns the number of the earlier element into which this one merges, or else adds `number`. */
size_t elements_first_like(struct element_id id, size_t number, uint64_t *work);
void elements_list(struct element_id id, uint64_t *work);
bool elements_is_listed(struct element_id id, uint64_t *work);

#endif
