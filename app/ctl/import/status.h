/* What a cell says about whether its user is disabled, and which columns look like a status. */
#ifndef ROLLCALL_CTL_IMPORT_STATUS_H
#define ROLLCALL_CTL_IMPORT_STATUS_H

#include "app/ctl/import/row.h"

/*
 * What a cell says about its user: SILENT is nothing, and MISSING an empty cell that needs a value.
 * A row has the highest status of its cells, and is refused if that is MISSING or UNKNOWN.
 */
enum import_status {
    STATUS_SILENT,
    STATUS_MISSING,
    STATUS_ENABLED,
    STATUS_UNKNOWN,
    STATUS_DISABLED
};

/*
 * Reads a text or a JSON value. Returns STATUS_SILENT if the column is not a status column, and for
 * an unknown value in a secondary column (columns.h).
 */
enum import_status status_read(const struct column *column, struct bytes text);
/* Adds a cell to the status of its row. `why` is empty unless that status is unknown. */
void status_add(enum import_status *status, const struct column *column, struct bytes text,
                char why[static WHY_BYTES]);
/* Records in the column's flags whether this value looks like an account status. */
void status_survey(struct column *column, struct bytes text);
/* Surveys the cells of a row, unless a status column disables its user anyway. */
void status_survey_row(const struct import_row *row);
/* Returns true if the column is or resembles `active`, so that even a null in it matters. */
bool status_needs_value(struct column *column);
/* Fails if an unused column seems to disable users. Call it after all rows are surveyed. */
NODISCARD bool status_settle(struct columns *columns, char why[static WHY_BYTES]);

#endif
