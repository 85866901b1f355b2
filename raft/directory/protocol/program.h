/*
 * Filters and PATCH operations in their compiled form. The worker has resolved every name against
 * its attribute table, so the state machine needs no schema, and a new attribute changes nothing
 * here. These encodings are stored in log entries, so an enum value must never be reused.
 */
#ifndef ROLLCALL_DIRECTORY_PROGRAM_H
#define ROLLCALL_DIRECTORY_PROGRAM_H

#include "raft/base/schema.h"

#define FILTER_TEXT_BYTES_MAX 4096u
#define FILTER_DEPTH_MAX      16u         /* levels of nesting in the filter's text */
#define FILTER_BYTES_MAX      (60u << 10) /* the largest compiled filter */

enum filter_kind {
    FILTER_AND = 1, /* AND and OR have one or more filters in `operand`, and NOT has one. */
    FILTER_OR,
    FILTER_NOT,
    FILTER_ANY, /* Some element of the attribute matches the filter in `operand`. */
    FILTER_PR,
    FILTER_EQ, /* For EQ to LE, `operand` is the value to compare with (enum filter_type). */
    FILTER_NE,
    FILTER_CO,
    FILTER_SW,
    FILTER_EW,
    FILTER_GT,
    FILTER_GE,
    FILTER_LT,
    FILTER_LE,
};

/* How values are compared. A stored value of another JSON type does not match. */
enum filter_type {
    FILTER_CASELESS, /* `operand` is a string that the worker has case-folded (fold.h) */
    FILTER_EXACT,    /* a string, compared byte for byte */
    FILTER_BOOLEAN,  /* "true" or "false" */
    FILTER_NUMBER,   /* a JSON number */
    FILTER_TIME,     /* milliseconds since 1970, in decimal; for the times in `meta` */
};

/* Where a filter reads the values to compare. Only FILTER_DOCUMENT uses the attribute path. */
enum filter_source {
    FILTER_DOCUMENT,
    FILTER_ID,
    FILTER_RESOURCE_TYPE, /* "User" or "Group" */
    FILTER_VERSION,       /* the resource's version number, in decimal */
    FILTER_CREATED,
    FILTER_MODIFIED,
    FILTER_MEMBERS, /* the ids of a group's members */
    FILTER_GROUPS,  /* the ids of a user's groups */
};

enum patch_verb { PATCH_ADD = 1, PATCH_REPLACE, PATCH_REMOVE };

/* The shape of an operation's attribute, from the worker's attribute table. An unknown attribute
 * has neither flag, and the JSON types of the stored and the new value then determine its shape. */
enum patch_shape { PATCH_PLURAL = 1, PATCH_COMPLEX = 2 };

/* clang-format off */
/*
 * An attribute path consists of `extension`, `name` and `sub`, of which only `name` is required.
 * Names are matched ignoring ASCII case. If the path meets an array, it continues in each element.
 * Below FILTER_ANY, and in the filter of a PATCH operation, `name` is a field of the element. If
 * the element is not an object, "value" names the element itself.
 */
#define FILTER_NODE_FIELDS(F) \
    F(u8, kind) F(u8, type) F(u8, source) F(bytes, extension) F(bytes, name) F(bytes, sub) \
    F(bytes, operand)

/*
 * One operation of RFC 7644 §3.5.2. It always has a `name`: the worker splits an operation without
 * a path into one operation per attribute. `value` is JSON as in a document (resource.h), and for a
 * PLURAL attribute without filter and `sub` it is an array.
 *
 * `filter` selects elements, as in emails[type eq "work"]. If it matches none, ADD and REPLACE
 * append the object `template`, here {"type":"work"}, and apply to that new element. Without a
 * template they fail with PATCH_NO_TARGET. `position` counts the request's operations from 1, for
 * messages.
 */
#define PATCH_OPERATION_FIELDS(F) \
    F(u8, verb) F(u8, shape) F(u16, position) F(bytes, extension) F(bytes, name) F(bytes, filter) \
    F(bytes, sub) F(bytes, value) F(bytes, template)
/* clang-format on */

SCHEMA_STRUCT(filter_node, FILTER_NODE_FIELDS)
SCHEMA_STRUCT(patch_operation, PATCH_OPERATION_FIELDS)

/* A compiled filter is one filter_node, which contains its operands. A compiled PATCH is a sequence
 * of patch_operations. */
void put_filter_node(struct writer *out, struct filter_node value);
struct filter_node get_filter_node(struct reader *in);
void print_filter_node(struct writer *out, const char *name, struct filter_node value);
void put_patch_operation(struct writer *out, struct patch_operation value);
struct patch_operation get_patch_operation(struct reader *in);
void print_patch_operation(struct writer *out, const char *name, struct patch_operation value);

#endif
