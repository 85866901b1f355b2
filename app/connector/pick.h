/* Extracts values from JSON that json_check has validated. An absent value is an empty slice. */
#ifndef ROLLCALL_APP_CONNECTOR_PICK_H
#define ROLLCALL_APP_CONNECTOR_PICK_H

#include "raft/base/json.h"

/* Returns the value of an object's field. */
struct bytes pick_member(struct bytes object, const char *name);
/*
 * Decodes a JSON string into `out` and adds a NUL. Returns "" if the value is not a string or does
 * not fit.
 */
struct bytes pick_text(struct bytes value, struct writer *out);
/* Returns true if the value's JSON text equals `json`, such as "true" or "\"work\"". */
bool pick_is(struct bytes value, const char *json);
/* Returns an unsigned integer, or 0 for any other value. */
uint64_t pick_u64(struct bytes value);

#endif
