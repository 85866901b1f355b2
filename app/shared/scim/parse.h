/* Filters (RFC 7644 §3.4.2.2) and paths (§3.5.2, §3.10), parsed by recursive descent. */
#ifndef ROLLCALL_APP_SCIM_PARSE_H
#define ROLLCALL_APP_SCIM_PARSE_H

#include "app/shared/scim/attributes.h"
#include "app/shared/scim/fault.h"
#include "raft/directory/protocol/program.h"

/* Room that suffices for the compiled filters of a path of `len` bytes. */
#define SCIM_PATH_BYTES(len) (4 * ((size_t)(len) + FILTER_TEXT_BYTES_MAX) + 128)

/* A parsed path. Known names point into the attribute table, and unknown ones into the input. */
struct scim_path {
    struct bytes extension; /* empty for the core schema */
    struct bytes name;      /* empty if the path is only the URN of a schema */
    struct bytes filter;    /* compiled, in the caller's writer; empty if there is none */
    struct bytes spelled;   /* `filter` without case folding; empty for `members` */
    struct bytes sub;
    const struct attribute *attribute, *sub_attribute; /* nullptr if unknown */
};

/* Writes the compiled filter (program.h). */
[[nodiscard]] bool scim_parse_filter(enum item_type type, struct bytes text, struct writer *out,
                                     struct scim_fault *ret_fault);
/* Parses an attribute path, and writes its compiled filter, if any, to `out`. All nodes of that
 * filter have the source FILTER_DOCUMENT, even for `members`. Only a path on `members` may be
 * longer than FILTER_TEXT_BYTES_MAX. `ret_fault` may be nullptr. */
[[nodiscard]] bool scim_parse_path(enum item_type type, struct bytes text, struct writer *out,
                                   struct scim_path *ret_path, struct scim_fault *ret_fault);

#endif
