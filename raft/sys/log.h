/*
 * The logger: one line an event on stderr, key=value, written whole. (The replicated log is wal/.)
 *
 *     log_event("node-away", "path=%s text=\"%s\"", path, strerror(errno));
 *     → time=2026-01-31T12:00:00.123Z pid=4711 event=node-away path=/run/… text="…"
 *
 * The format names the fields, and the logger escapes their values, so an argument may hold any
 * bytes. Free text goes last, as text="…". Another value gets quotes if it has a space, an equals
 * sign or an escape. A quoted value is a JSON string: \" and \\, \uXXXX for a control character,
 * line separator or byte order mark, and \ufffd for a byte that is not UTF-8. A line of more than 2
 * KiB is cut, and its last quote is closed.
 */
#ifndef ROLLCALL_SYS_LOG_H
#define ROLLCALL_SYS_LOG_H

#include "raft/base/attr.h"

#include <stddef.h>

[[gnu::format(printf, 2, 3)]] void log_event(const char *event, const char *format, ...);

/* Formats fields as log_event does. A %s without a key takes the result, and no other text. */
[[gnu::format(printf, 3, 4)]] void log_fields(char *ret_fields, size_t size, const char *format,
                                              ...);

#endif
