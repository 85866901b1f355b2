/*
 * Where the URN in a name ends. RFC 7644 §3.10 joins a URN and an attribute with a colon, so the
 * grammar alone cannot tell. docs/reference/scim.md states this rule for users.
 */
#ifndef ROLLCALL_APP_SCIM_URN_H
#define ROLLCALL_APP_SCIM_URN_H

#include "raft/base/bytes.h"

/* Returns the URN that begins a name, by its text alone; empty if there is none. It ends at the
 * last colon, unless the name is a known URN, or ends with a version or a resource type. */
struct bytes urn_of(struct bytes name);
/* Returns true if a name whose value is an object is a URN as a whole. `is_path` is true for the
 * `path` of an operation, and false for the name of a member. */
bool urn_is_whole(struct bytes name, bool is_path);
/* Returns true if a URN ends with `:user` or `:group`, in any case. */
bool urn_ends_with_type(struct bytes urn);

#endif
