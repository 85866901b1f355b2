/* Reads the dates of a file as days since 1970. */
#ifndef ROLLCALL_SHARED_READER_DAY_H
#define ROLLCALL_SHARED_READER_DAY_H

#include "raft/base/bytes.h"

/* Both values are less than any real day. */
#define DAY_NONE       INT32_MIN       /* an empty cell, or a placeholder such as 0000-00-00 */
#define DAY_BAD        (INT32_MIN + 1) /* The text is not a date. */

#define DAY_S          86400
#define DAY_TEXT_BYTES 16u

/* The order in a date such as 3/4/2026. */
enum day_order { DAY_ORDER_UNKNOWN, DAY_ORDER_DMY, DAY_ORDER_MDY, DAY_ORDERS };

/* What is known about the dates of a column. */
struct day_form {
    /* With DAY_ORDER_UNKNOWN, a date that depends on the order is DAY_BAD. */
    enum day_order order;
    /*
     * A date with dots begins with the day, unless `order` is DAY_ORDER_MDY. Then it has this
     * order. If that is unknown, a date that fits both orders is DAY_BAD.
     */
    enum day_order dots;
    /* Oracle shortens its last day of open records, 4712-12-31, to 31-DEC-12. That is DAY_BAD. */
    bool is_end;
};

/*
 * Reads `2026-04-03`, `20260403`, `03042026`, `3.4.26`, `3/4/2026`, `3-Apr-26`, `April 3, 2026` or
 * a spreadsheet's `46115`. A time of day may follow, and is ignored.
 */
int32_t day_read_as(struct bytes text, struct day_form form);
/* Reads a date of which only the order is known. */
int32_t day_read(struct bytes text, enum day_order order);
/* Returns the only order that a date with dots fits, and otherwise DAY_ORDER_UNKNOWN. */
enum day_order day_order_of_dots(struct bytes text);
/* Writes a day as `2026-04-03`. */
void day_format(int32_t day, char ret_text[static DAY_TEXT_BYTES]);

#endif
