/*
 * What document.c, filter.c and patch.c share. Each function adds its cost to `*work`, in units of
 * about a nanosecond. These costs decide PATCH_TOO_COSTLY, so all nodes must count alike: a change
 * to them needs a new cluster format.
 */
#ifndef ROLLCALL_DIRECTORY_SCIM_DOCUMENT_PRIVATE_H
#define ROLLCALL_DIRECTORY_SCIM_DOCUMENT_PRIVATE_H

#include "raft/directory/scim/document.h"

#define NAME_OF(text) ((struct bytes){(const uint8_t *)(text), sizeof(text) - 1})

/* As document_valid, for a value of any type and size. */
bool document_value_valid(struct bytes json);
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

#endif
