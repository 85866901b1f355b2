/* A one-line error message that is worded for the customer's administrator. */
#ifndef ROLLCALL_APP_CONNECTOR_ERROR_H
#define ROLLCALL_APP_CONNECTOR_ERROR_H

#include "raft/base/bytes.h"

#define ERROR_BYTES_MAX 1000u

struct error_text {
    char text[ERROR_BYTES_MAX + 1];
};

/*
 * Formats the message like printf, and returns -EIO. An argument may be error->text itself. Control
 * characters and bytes that are not UTF-8 become '?', so the result is safe on a terminal.
 */
[[gnu::format(printf, 2, 3)]] int error_set(struct error_text *error, const char *format, ...);
/* Adds a sentence if it fits. */
void error_append(struct error_text *text, const char *sentence);

#endif
