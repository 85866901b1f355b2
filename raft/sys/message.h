/*
 * Messages for people, which may quote an argument, a setting or a file. A raw carriage return in
 * such a value would overwrite the message on a terminal, and a line feed would begin another one.
 *
 *     message_error("rollcallctl: \"%s\" is not a domain\n", "a.test\r");
 *     → rollcallctl: "a.test\u000d" is not a domain
 *
 * Line feeds and tabs in the format are printed as they are. Control characters in an argument
 * become \uXXXX, as do line separators and the byte order mark. A byte that is not UTF-8 becomes
 * \ufffd.
 */
#ifndef ROLLCALL_SYS_MESSAGE_H
#define ROLLCALL_SYS_MESSAGE_H

#include "raft/base/bytes.h"

#include <stdarg.h>
#include <stdio.h>

/* These print to stderr, to stdout, and to any stream. None of them changes errno. */
[[gnu::format(printf, 1, 2)]] void message_error(const char *format, ...);
[[gnu::format(printf, 1, 2)]] void message_output(const char *format, ...);
[[gnu::format(printf, 2, 0)]] void message_print(FILE *stream, const char *format,
                                                 va_list arguments);

/*
 * Takes the first character off `text`, and returns how it is written: as it is, or as an escape in
 * `store`. Quotes and backslashes are escaped only in a value of the log.
 */
struct bytes message_take_character(struct bytes *text, bool in_value, char store[static 8]);

#endif
