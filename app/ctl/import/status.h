/* What a cell says about whether its user is disabled, and which columns look like a status. */
#ifndef ROLLCALL_CTL_IMPORT_STATUS_H
#define ROLLCALL_CTL_IMPORT_STATUS_H

#include "app/ctl/import/row.h"

/* Among the cells of a row, the highest counts. If that is STATUS_MISSING, the status is unknown.
 */
enum import_status {
    STATUS_SILENT,
    STATUS_MISSING,
    STATUS_ENABLED,
    STATUS_UNKNOWN,
    STATUS_DISABLED
};

/* Reads a text or a JSON value. A column that is no status is always silent, and so is an unknown
 * value in a secondary column. */
enum import_status status_read(const struct column *column, struct bytes text);
/* Adds a cell to the status of its row. `why` is empty unless that status is unknown. */
void status_add(enum import_status *status, const struct column *column, struct bytes text,
                char why[static WHY_BYTES]);
/* Notes in the column what one of its values looks like. */
void status_survey(struct column *column, struct bytes text);
/* Surveys the cells of a row, unless a status column disables its user anyway. */
void status_survey_row(const struct import_row *row);
/* Returns true if the column is or resembles `active`, so that even a null in it matters. */
bool status_needs_value(struct column *column);
/* Fails if a column that is passed over seems to disable users. It follows the survey. */
NODISCARD bool status_settle(struct columns *columns, char why[static WHY_BYTES]);

#endif
