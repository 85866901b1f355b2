/*
 * The rules of a file source's last days and approvals:
 *
 *  1. Only the current run of a file replaces the last days, and it never adds a lapsed user.
 *  2. A LAST_DAY deactivates only an approved user, or one whose day has ended while no run is
 *     alive. The directory is not frozen, and the source is not paused. The event says why.
 *  3. A user lapses only by a last day, and every lapsed user is inactive.
 *  4. A directory without a file source has no lists.
 */
#ifndef ROLLCALL_TESTS_SIM_SERVICE_LAST_DAYS_H
#define ROLLCALL_TESTS_SIM_SERVICE_LAST_DAYS_H

#include "tests/sim/service/service_state.h"

/* Call this after each entry. */
void last_days_check(const struct state_view *view, const struct users_command *command,
                     const struct users_answer *answer);

#endif
