/*
 * A model of sources and their runs. It predicts each answer, apart from the refusals that depend
 * on a clock. So after each entry:
 *
 *  1. Only the current run has written or reported, and its number is above all earlier ones.
 *  2. Only a Google run has pinned a Workspace, which no other directory has. It wrote nothing
 *     before that.
 *  3. An approval names the present hold.
 *  4. A restored source has had no run before it was resumed.
 *  5. Changes and approvals have an audit record, and runs have none.
 */
#ifndef ROLLCALL_TESTS_SIM_RUNS_H
#define ROLLCALL_TESTS_SIM_RUNS_H

#include "tests/sim/service/service_state.h"

/* Checks the rules. `command` is nullptr if the entry has none. Returns true if it needs a record.
 */
bool runs_record(const struct state_view *view, const struct users_command *command,
                 const struct users_answer *answer);

#endif
