/*
 * The rules for the warnings `keys` and `sign_ins`, checked against a walk over all users:
 *
 *  1. `keys` counts the active users with a key and a listed miss, unless a sign-in was found since
 *     or in the day before. A live directory with a found sign-in needs two.
 *  2. Otherwise, and unless it was dismissed, it stands exactly while most keys are names.
 *  3. `sign_ins` stands only in a live directory, and counts active users that were reported since
 *     the last found sign-in or dismissal. It must stand if these are three, or all.
 */
#ifndef ROLLCALL_TESTS_SIM_SERVICE_EVIDENCE_H
#define ROLLCALL_TESTS_SIM_SERVICE_EVIDENCE_H

#include "tests/sim/service/people.h"

/* `command` is nullptr for an entry without a request. */
void evidence_check(const struct state_view *view, const struct users_command *command,
                    const struct users_answer *answer);

#endif
