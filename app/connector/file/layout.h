/*
 * Settles how a roster is read: which column holds which field, and the order of day and month.
 *
 * A preview recognises columns by their names. It then *pins* them: it writes a choice of columns
 * that leaves no field to recognition. The confirmation stores that choice, and every later file
 * is read by it. So the order of the columns does not matter, a new column is not used, and a file
 * that lacks a pinned column is refused.
 *
 * A column of any name may say who has left. So if a column is unused, a preview needs both a
 * status column and a last-day column. The choice `active=` or `end=` says that there is none.
 */
#ifndef ROLLCALL_APP_CONNECTOR_FILE_LAYOUT_H
#define ROLLCALL_APP_CONNECTOR_FILE_LAYOUT_H

#include "app/shared/reader/day.h"
#include "app/shared/reader/lines.h"

#define LAYOUT_ROWS_MAX         200000u
#define LAYOUT_CELLS_MAX        2000000u
#define LAYOUT_PINNED_BYTES_MAX 4000u

struct layout {
    struct lines lines;
    struct columns_roster terms;
    char pinned[LAYOUT_PINNED_BYTES_MAX + 1]; /* in the form FIELD=COLUMN,... */
    /* These fields explain a failure. */
    bool asks_status, asks_end; /* No column has this field, and no choice says so. */
    bool has_suspects;          /* An unused column seems to say that somebody has left. */
    bool has_proposal;
    char proposal[LAYOUT_PINNED_BYTES_MAX + 1];
};

/* Fails if `chosen` does not have the form FIELD=COLUMN,... */
[[nodiscard]] bool layout_check_choice(struct layout *layout, const char *chosen,
                                       char why[static WHY_BYTES]);
/*
 * Finds the header and the columns. `text` and `chosen` are borrowed. `is_pinned` says that
 * `chosen` is an earlier result. After a failure, `lines.columns` has the columns that were found.
 */
[[nodiscard]] bool layout_open(struct layout *layout, struct bytes text, const char *chosen,
                               bool is_pinned, char why[static WHY_BYTES]);
/* Fails if an unused column seems to say that somebody has left. Survey all rows first. */
[[nodiscard]] bool layout_check_unused(struct layout *layout, char why[static WHY_BYTES]);
/*
 * Call this if a preview has failed with the `confirmed` columns. If the file lacks one of them, or
 * has an unused column named like a last day, it proposes another choice and opens the file by it.
 */
void layout_propose(struct layout *layout, struct bytes text, const char *confirmed);
/* Writes the fields `undecided`, `unused_columns` and `proposal` of a refusal. */
void layout_put_questions(struct writer *out, const struct layout *layout);
/*
 * One date such as 25/3/2026 shows the order for the whole file, and replaces DAY_ORDER_UNKNOWN.
 * Fails if a date needs the order and none shows it, or if a date contradicts it. `*ret_dots` is
 * the order that the dates with dots show (day.h).
 */
[[nodiscard]] bool layout_settle_order(struct layout *layout, enum day_order *order,
                                       enum day_order *ret_dots, char why[static WHY_BYTES]);
/* Returns true for a field that a roster uses. It does not copy phone numbers, for example. */
bool layout_has_field(enum column_field field);

#endif
