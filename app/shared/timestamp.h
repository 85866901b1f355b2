/* Converts between RFC 3339 timestamps and milliseconds since 1970. */
#ifndef ROLLCALL_APP_TIMESTAMP_H
#define ROLLCALL_APP_TIMESTAMP_H

#include "raft/base/bytes.h"

/* Parses a timestamp with any UTC offset, and truncates it to milliseconds. Returns false if it is
 * malformed, or outside the years 1970 to 9999 in UTC. */
[[nodiscard]] bool timestamp_read(struct bytes text, uint64_t *ret_ms);
/* Returns true if timestamp_read loses precision, because of nonzero digits below a millisecond. */
bool timestamp_is_cut(struct bytes text);

/* Adds the time in UTC as a field of a JSON object. Milliseconds are omitted if they are zero. */
void timestamp_add(struct writer *out, const char *name, uint64_t ms);

#endif
