/* Splits a qualified attribute name into its schema URN and the attribute. RFC 7644 §3.10 joins the
 * two with a colon, which URNs contain too, so the split needs heuristics. urn.c lists them. */
#ifndef ROLLCALL_APP_SCIM_URN_H
#define ROLLCALL_APP_SCIM_URN_H

#include "raft/base/bytes.h"

/* Returns the schema URN at the start of `name`, or empty text if there is none. The URN normally
 * ends at the last colon. The part after that colon is included if it is a version or a resource
 * type, or completes a known URN. */
struct bytes urn_of(struct bytes name);
/* For a name whose value is an object, returns true if the entire name is a schema URN, and not
 * URN:attribute. `is_path` is true for the `path` of an operation, and false for a JSON key. */
bool urn_is_whole(struct bytes name, bool is_path);
/* Returns true if a URN ends with `:user` or `:group`, in any case. */
bool urn_ends_with_type(struct bytes urn);

#endif
