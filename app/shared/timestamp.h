/* Times as RFC 3339 writes them, and as milliseconds since 1970. */
#ifndef ROLLCALL_APP_TIMESTAMP_H
#define ROLLCALL_APP_TIMESTAMP_H

#include "raft/base/bytes.h"

/* Accepts any offset, and cuts a fraction at milliseconds. Returns false if the text is not a time
 * of the years 1970 to 9999 in UTC. */
NODISCARD bool timestamp_read(struct bytes text, uint64_t *ret_ms);
/* Returns true if timestamp_read cuts digits other than 0 off this time. */
bool timestamp_is_cut(struct bytes text);

/* Adds a member to a JSON object: the time in UTC, with a fraction unless that is zero. */
void timestamp_add(struct writer *out, const char *name, uint64_t ms);

#endif
