/*
 * What a source keeps about its people between two files (…/source/last-days). Every complete run
 * replaces it. In a cluster whose format has no room for it, it is empty.
 *
 *  1. The last rows are the last two ids of the file whose users have access after the run. An id
 *     counts where its first row stands. A cut file leaves them as they are.
 *  2. Each user with access gets the last day of the row, and the node deactivates the user when
 *     that day has ended. The earlier day stays if the file does not speak for the user: if it has
 *     no row, or a question in which neither the name nor the email is the user's. A user whose
 *     return is held gets the day too, because that may be approved before the next file.
 *  3. A user whom the node has deactivated has *lapsed*, and the next file may bring that user back
 *     (review.h). The user stays lapsed if the file is cut, or if the row is refused, is a question
 *     or lacks its id.
 */
#ifndef ROLLCALL_APP_CONNECTOR_FILE_CARRYOVER_H
#define ROLLCALL_APP_CONNECTOR_FILE_CARRYOVER_H

#include "app/connector/plan.h"
#include "app/connector/target.h"
#include "raft/directory/protocol/last_days.h"

#define CARRYOVER_LAST_ROWS 2u
#define CARRYOVER_USERS_MAX 2000u

/* Users are given by their ids, and times as Unix seconds. */
struct carryover {
    uint64_t last_rows[CARRYOVER_LAST_ROWS];        /* An unused element is 0. */
    struct last_day last_days[CARRYOVER_USERS_MAX]; /* the earliest ones, in their order */
    uint64_t until_s;                               /* the first end that did not fit, or 0 */
    uint64_t lapsed[CARRYOVER_USERS_MAX];           /* in ascending order */
    uint32_t last_day_count, lapsed_count;
};

struct review;

[[nodiscard]] int carryover_read(struct scim_target *target, struct carryover *ret_carryover,
                                 struct error_text *ret_error);
bool carryover_has_lapsed(const struct carryover *carryover, uint64_t user);
/* Applies the rules to a plan that has been carried out, and stores what has changed. */
[[nodiscard]] int carryover_write(struct scim_target *target, const struct review *review,
                                  const struct source_plan *plan, struct error_text *ret_error);

#endif
