/*
 * An export may have several rows with one id: one for each period of work, job or planned change.
 *
 *  1. The row with the latest start date that has come counts. An active row that starts after
 *     today counts only if no other row can.
 *  2. Active rows that tie with it give the person their groups too.
 *  3. The person is refused if one of the rows is, if an active and an inactive row tie, or if two
 *     active rows that have started differ in name.
 *  4. A person's last day is the latest end date of the rows that tie, if each has one. There is
 *     none if another active row starts later, which is a transfer, or if a date is unreadable.
 */
#ifndef ROLLCALL_APP_CONNECTOR_FILE_REPEATS_H
#define ROLLCALL_APP_CONNECTOR_FILE_REPEATS_H

#include "app/connector/record.h"

struct roster_row;

/*
 * Completes `rows` (roster.h). For a refused person, the row that counts gets a `doubt` with the
 * number of the line, and is not `disabled`. Returns false if there is no memory.
 */
[[nodiscard]] bool repeats_choose(struct records *people, struct roster_row *rows, int32_t today);

#endif
