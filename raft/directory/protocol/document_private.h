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
/* `json` begins with an object. Returns the offset of the named field in it, or the offset of the
 * closing brace if there is no such field. */
size_t document_find(struct bytes json, struct bytes name, uint64_t *work);
/* Like document_member, but adds its cost to `*work`. */
struct bytes document_lookup(struct bytes json, struct bytes name, uint64_t *work);

/* Returns true if a PATCH operation's filter selects this element. The result is meaningless once
 * `*work` exceeds PATCH_WORK_MAX. */
bool filter_selects(struct bytes filter, struct bytes element, uint64_t *work);

/* --- elements.c ------------------------------------------------------------------------------- */

/* How the elements of a multi-valued attribute are compared by their `value`. Only ELEMENTS_EXACT
 * respects case. With ELEMENTS_CUSTOM, `value` identifies an element only if the element has just
 * the standard sub-attributes (RFC 7643 §2.4), because a custom list of `name` and `value` pairs
 * may repeat a value. */
enum element_rule { ELEMENTS_CUSTOM, ELEMENTS_CASELESS, ELEMENTS_EXACT };
enum element_rule element_rule_of(struct bytes extension, struct bytes name);

/* The identity of an element, as hashes of its fields. A missing field has the hash 0. An element
 * without `value` has no identity. */
struct element_id {
    uint64_t value, type;
    uint64_t extras; /* the hash of the fields outside the schema, also XORed into `value` */
};
/* Returns an element's identity. An element that is not an object counts as its own `value`. */
struct element_id element_id_of(enum element_rule rule, enum patch_rules rules,
                                struct bytes element, uint64_t *work);
/* Returns true for a sub-attribute that is never part of an identity, such as `display`. */
bool element_is_described_by(struct bytes name);

/* elements_begin starts an empty set, sized for an array of `bytes` bytes with at most ELEMENTS_MAX
 * elements. Fill it with either elements_first_like or elements_list, but not both. Every `id` must
 * have a `value`. */
#define ELEMENTS_MAX ((size_t)8192)
void elements_begin(size_t bytes, uint64_t *work);
/* If the set has an element with the same identity, returns that element's number. Otherwise it
 * adds this element under `number`. */
size_t elements_first_like(struct element_id id, size_t number, uint64_t *work);
void elements_list(struct element_id id, uint64_t *work);
bool elements_is_listed(struct element_id id, uint64_t *work);

#endif
