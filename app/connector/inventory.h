/*
 * Reads a Rollcall directory over SCIM: its users, then its groups, then their members. Pages are
 * fetched in ascending id order, so a concurrent write causes no other resource to be skipped or
 * read twice.
 */
#ifndef ROLLCALL_APP_CONNECTOR_INVENTORY_H
#define ROLLCALL_APP_CONNECTOR_INVENTORY_H

#include "app/connector/doubt.h"
#include "app/connector/target.h"

[[nodiscard]] int inventory_read(struct scim_target *target, struct records *records,
                                 struct error_text *ret_error);

/* Adds a user or group from validated JSON. Returns false if its id is invalid or out of order. */
[[nodiscard]] bool inventory_add(struct records *records, struct bytes resource);
/* Returns the number of the record with this reference (resource.h), or RECORD_NONE. */
uint32_t inventory_find(const struct records *records, uint64_t ref);
/* Returns the number of the user with this id, or RECORD_NONE. */
uint32_t inventory_find_user(const struct records *records, uint64_t id);
/* Parses a JSON string such as "g7" into a reference (resource.h). Returns 0 if it is invalid. */
uint64_t inventory_ref(struct bytes value);
/* Calls doubt_list for each item in a response of /source/held, which must be valid JSON. */
void inventory_list_held(const struct records *records, struct bytes answer, struct doubt *doubt);

#endif
