/* The documents by which a SCIM client learns what is supported (RFC 7644 §4). */
#ifndef ROLLCALL_APP_SCIM_DISCOVERY_H
#define ROLLCALL_APP_SCIM_DISCOVERY_H

#include "raft/base/bytes.h"

/* The size limit of a document, provided that the base URL has at most 1 KiB. */
#define DISCOVERY_BYTES_MAX    (52u << 10)
#define DISCOVERY_PAGE_DEFAULT 100u /* the page size if the request has no `count` */

enum discovery_kind { DISCOVERY_CONFIG, DISCOVERY_RESOURCE_TYPES, DISCOVERY_SCHEMAS };

/*
 * Writes the resource type or schema with this name, or a ListResponse of all if `name` is empty.
 * `base` is the URL that ends in /scim/v2. Returns false, and writes nothing, for an unknown name.
 */
[[nodiscard]] bool scim_discover(struct writer *out, enum discovery_kind kind, struct bytes name,
                                 struct bytes base);

#endif
