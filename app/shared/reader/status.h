/* Reads from a row's cells whether its user is disabled, and detects unmapped status columns. */
#ifndef ROLLCALL_SHARED_READER_STATUS_H
#define ROLLCALL_SHARED_READER_STATUS_H

#include "app/shared/reader/row.h"

/*
 * The account status that a cell gives. STATUS_SILENT means no information, and STATUS_MISSING an
 * empty cell that needs a value. A row takes the highest status of its cells, and is refused if
 * that is STATUS_MISSING or STATUS_UNKNOWN.
 */
enum import_status {
    STATUS_SILENT,
    STATUS_MISSING,
    STATUS_ENABLED,
    STATUS_UNKNOWN,
    STATUS_DISABLED
};

/*
 * Returns the status in a cell, which holds text or JSON. The result is STATUS_SILENT if the column
 * is not a status column, or if the value is unknown and `column->is_secondary` is set.
 */
enum import_status status_read(const struct column *column, struct bytes text);
/*
 * Returns the status that import gives a cell. It adds the words of HR systems (words.h), except
 * those that need a last day. A roster tells these words apart itself.
 */
enum import_status status_read_for_import(const struct column *column, struct bytes text);
/* Merges a cell's status into the row's `*status`. If the result is unknown, `why` says so. */
void status_add(enum import_status *status, const struct column *column, struct bytes text,
                char why[static WHY_BYTES]);
/* Records in the column's flags whether this value looks like an account status. */
void status_survey(struct column *column, struct bytes text);
/* Calls status_survey() for each cell, unless a status column already disables the row's user. */
void status_survey_row(const struct import_row *row);
/* Returns true if the column is or resembles `active`, so that even a null in it matters. */
bool status_needs_value(struct column *column);
/* Fails if an unused column seems to disable users. Call it after all rows are surveyed. */
[[nodiscard]] bool status_settle(struct columns *columns, char why[static WHY_BYTES]);

/* Record in the columns' flags whether they hold `T`, and the values that explain it. */
void status_survey_letter(struct column *column, struct bytes text);
void status_survey_letters(const struct import_row *row);
/*
 * Decides what `T` means in each column, once all letters are surveyed. Returns true if that is not
 * `true` everywhere. The results of status_survey() are then forgotten, so survey the rows again.
 */
bool status_settle_letters(struct column *columns, uint32_t count, bool is_roster);
/* Appends to the reason of a refused row in which columns `T` means terminated. */
void status_add_notes(const struct column *columns, uint32_t count, char why[static WHY_BYTES]);
/* Treats the column as one with `A` or `L` if such a reason names it. */
void status_read_notes(struct column *column, struct bytes reason);

#endif
