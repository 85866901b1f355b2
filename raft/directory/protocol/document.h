/* Reading, filtering and patching documents (resource.h). All of it is pure and deterministic. */
#ifndef ROLLCALL_DIRECTORY_DOCUMENT_H
#define ROLLCALL_DIRECTORY_DOCUMENT_H

#include "raft/base/json.h"
#include "raft/base/work.h"
#include "raft/directory/protocol/program.h"
#include "raft/directory/protocol/resource.h"

/* --- document.c ------------------------------------------------------------------------------- */

/* Returns true if this is a compact JSON object within the limits of size and depth. Compact JSON
 * has no white space, and its strings are escaped as by json_put_string, so equal texts have equal
 * bytes. The other functions take only compact JSON. */
bool document_valid(struct bytes json);
/* Like document_valid, but for a JSON value of any type and size. */
bool document_value_valid(struct bytes json);
/* Returns the value of a field, ignoring ASCII case. The result is empty if the field is missing or
 * `json` is not an object. Keys are not unescaped before they are compared with `name`. */
struct bytes document_member(struct bytes json, const char *name);
/* Writes an object with only these fields of the object `json`, and returns it. Names are matched
 * as by document_member, and there are at most 31. The result is no larger than `json`. */
struct bytes document_put_only(struct writer *out, struct bytes json, const struct bytes *names,
                               unsigned count);
/* Gives the next element of an array. Any other value is treated as an array of one element, and
 * empty `json` has no elements. Initialize `in` with reader_of(json). */
bool document_next_element(struct reader *in, struct bytes json, struct bytes *ret_element);
/* Returns the unescaped text of a JSON string, or empty bytes for any other value. The result
 * borrows from `json` or `texts`. */
struct bytes document_text(struct bytes json, struct writer *texts);

/* Returns true if two JSON values are equal apart from the order of fields. It compares hashes. A
 * client that could predict `seed` could craft two different values that count as equal. */
bool document_same(struct bytes a, struct bytes b, uint64_t seed);

/* --- filter.c --------------------------------------------------------------------------------- */

/* The user or group against which a filter is evaluated. */
struct filter_subject {
    struct resource resource;
    /* Returns true if the resource has `ref` as a member or group, or has any if `ref` is 0. It is
     * called for FILTER_MEMBERS and FILTER_GROUPS, which support only FILTER_EQ and FILTER_PR. */
    bool (*is_linked)(const void *context, uint64_t resource, uint64_t ref);
    const void *context;
};

/* Returns true if the bytes are one well-formed filter of bounded depth. */
bool filter_valid(struct bytes filter);
/* filter_matches stops once it has added more than this to work_meter. The caller must then ignore
 * its result. */
#define FILTER_WORK_MAX (10 * WORK_MS)
bool filter_matches(struct bytes filter, const struct filter_subject *subject);

/* --- patch.c ---------------------------------------------------------------------------------- */

/* A PATCH that needs more work is refused. All nodes must refuse the same PATCHes, so changing this
 * limit needs a new cluster format. */
#define PATCH_WORK_MAX (40 * WORK_MS)

enum patch_result {
    PATCH_DONE,
    PATCH_NO_TARGET,
    PATCH_BAD_VALUE,
    PATCH_TOO_LARGE,
    PATCH_TOO_COSTLY
};

/* A log entry is always applied with the PATCH rules of the format in which it was written. */
enum patch_rules {
    PATCH_RULES_4, /* Two array elements are the same only if all their fields are equal. */
    PATCH_RULES_5, /* Elements with the same identity are merged (scim/elements.c). */
    /* The stored document decides where a path's URN ends. Elements that differ in fields outside
     * the schema are not merged. */
    PATCH_RULES_6,
};

static inline enum patch_rules patch_rules_of(uint64_t format)
{
    return format >= FORMAT_URNS       ? PATCH_RULES_6
           : format >= FORMAT_ELEMENTS ? PATCH_RULES_5
                                       : PATCH_RULES_4;
}

bool patch_valid(struct bytes operations);
/*
 * Writes the patched document to `out`, which must have room for RESOURCE_DOCUMENT_BYTES_MAX.
 * Operations that change nothing leave every byte as it is. After a failure, `*ret_position` names
 * the failed operation. A call that would block the node too long returns PATCH_TOO_COSTLY.
 */
enum patch_result patch_apply(struct bytes document, struct bytes operations,
                              enum patch_rules rules, struct writer *out, uint16_t *ret_position);
/* Writes the document, merging the elements that have the same identity in each attribute. */
enum patch_result patch_merge(struct bytes document, enum patch_rules rules, struct writer *out);

#endif
