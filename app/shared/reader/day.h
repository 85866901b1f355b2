/* Reads the dates of a file as days since 1970. */
#ifndef ROLLCALL_SHARED_READER_DAY_H
#define ROLLCALL_SHARED_READER_DAY_H

#include "raft/base/bytes.h"

/* Both values are less than any real day. */
#define DAY_NONE       INT32_MIN       /* an empty cell, or a placeholder such as 0000-00-00 */
#define DAY_BAD        (INT32_MIN + 1) /* The text is not a date. */

#define DAY_S          86400
#define DAY_TEXT_BYTES 16u

/* The order in a date such as 3/4/2026. A date with dots never begins with the month. */
enum day_order { DAY_ORDER_UNKNOWN, DAY_ORDER_DMY, DAY_ORDER_MDY, DAY_ORDERS };

/*
 * Reads `2026-04-03`, `20260403`, `3.4.26`, `3/4/2026`, `3-Apr-26`, `April 3, 2026` or a
 * spreadsheet's `46115`. A time of day may follow, and is ignored. With DAY_ORDER_UNKNOWN, a date
 * that depends on the order is DAY_BAD.
 */
int32_t day_read(struct bytes text, enum day_order order);
/* Writes a day as `2026-04-03`. */
void day_format(int32_t day, char ret_text[static DAY_TEXT_BYTES]);

#endif
