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
/* Does the same for a value of any type and size. */
bool document_value_valid(struct bytes json);
/* Returns the value of a member, ignoring ASCII case; empty if it is missing, or `json` no object.
 * `name` is compared with the key as it stands between its quotes. */
struct bytes document_member(struct bytes json, const char *name);
/* Gives the next element of an array; any other value counts as its only element, and an empty one
 * has none. `in` begins as reader_of(json). */
bool document_next_element(struct reader *in, struct bytes json, struct bytes *ret_element);
/* Returns the text of a JSON string, which borrows from `json` or `texts`; else it is empty. */
struct bytes document_text(struct bytes json, struct writer *texts);

/* Returns true if two values differ at most in the order of their objects' members. It compares
 * hashes, so `seed` must be a number that their author cannot foresee. */
bool document_same(struct bytes a, struct bytes b, uint64_t seed);

/* --- filter.c --------------------------------------------------------------------------------- */

/* What a filter is asked about. */
struct filter_subject {
    struct resource resource;
    /* Returns true if the resource has this member or group; with `ref` 0, any. It serves
     * FILTER_MEMBERS and FILTER_GROUPS, which know only FILTER_EQ and FILTER_PR. */
    bool (*is_linked)(const void *context, uint64_t resource, uint64_t ref);
    const void *context;
};

/* Returns true if the bytes are one well-formed filter of bounded depth. */
bool filter_valid(struct bytes filter);
/* Stops once it has added more than FILTER_WORK_MAX to the meter. Its answer is then void. */
#define FILTER_WORK_MAX (10 * WORK_MS)
bool filter_matches(struct bytes filter, const struct filter_subject *subject);

/* --- patch.c ---------------------------------------------------------------------------------- */

/* The work after which a PATCH is refused. It is part of the cluster's format. */
#define PATCH_WORK_MAX (40 * WORK_MS)

enum patch_result {
    PATCH_DONE,
    PATCH_NO_TARGET,
    PATCH_BAD_VALUE,
    PATCH_TOO_LARGE,
    PATCH_TOO_COSTLY
};

/* An entry keeps the rules of the cluster's format in which it was written. */
enum patch_rules {
    PATCH_RULES_4, /* Two elements are the same only if all their members are. */
    PATCH_RULES_5, /* An operation leaves no two elements with one identity (elements.c). */
    PATCH_RULES_6, /* The document tells where a URN ends. Extra members keep elements apart. */
};

static inline enum patch_rules patch_rules_of(uint64_t format)
{
    return format >= FORMAT_URNS       ? PATCH_RULES_6
           : format >= FORMAT_ELEMENTS ? PATCH_RULES_5
                                       : PATCH_RULES_4;
}

bool patch_valid(struct bytes operations);
/*
 * Writes the patched document to `out`, which has room for RESOURCE_DOCUMENT_BYTES_MAX. Operations
 * that change nothing leave every byte as it is. After a failure, `*ret_position` is that of the
 * operation. The work of one call is bounded, so that no turn is long: see PATCH_TOO_COSTLY.
 */
enum patch_result patch_apply(struct bytes document, struct bytes operations,
                              enum patch_rules rules, struct writer *out, uint16_t *ret_position);
/* Writes the document with the elements of one identity merged, in all of its attributes. */
enum patch_result patch_merge(struct bytes document, enum patch_rules rules, struct writer *out);

#endif
