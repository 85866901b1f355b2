/*
 * Reads a directory into a record set: its users, then its groups, then their members. Cursors
 * follow ascending ids, so a concurrent write can neither repeat nor hide another resource.
 */
#ifndef ROLLCALL_APP_CONNECTOR_INVENTORY_H
#define ROLLCALL_APP_CONNECTOR_INVENTORY_H

#include "app/connector/doubt.h"
#include "app/connector/target.h"

NODISCARD int inventory_read(struct scim_target *target, struct records *records,
                             struct error_text *ret_error);

/* Adds a user or group from validated JSON. Returns false if its id is invalid or out of order. */
NODISCARD bool inventory_add(struct records *records, struct bytes resource);
/* Returns the number of the record with this reference (resource.h), or RECORD_NONE. */
uint32_t inventory_find(const struct records *records, uint64_t ref);
/* Returns the reference in a JSON string such as "g7", or 0. */
uint64_t inventory_ref(struct bytes value);
/* Calls doubt_list for each item in a response of /source/held, which must be valid JSON. */
void inventory_list_held(const struct records *records, struct bytes answer, struct doubt *doubt);

#endif
