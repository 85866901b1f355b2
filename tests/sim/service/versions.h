/*
 * The conditions of a mapping's write, and the mapping's count of people.
 *
 *  1. A conditional write gets 412 exactly if its conditions do not hold for the roles that the
 *     mapping, or the waiting one, had before. A missing mapping matches no tag, and not `*`.
 *  2. A write that gets 412 leaves the mapping as it was, and is told the mapping's ETag.
 *  3. A mapping counts each active user once who is in its group, or in a group within it.
 */
#ifndef ROLLCALL_TESTS_SIM_VERSIONS_H
#define ROLLCALL_TESTS_SIM_VERSIONS_H

#include "tests/sim/service/service_state.h"

void versions_check(const struct state_view *view, const struct users_command *command,
                    const struct users_answer *answer);

#endif
