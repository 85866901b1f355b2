/*
 * The rules of warnings; people.h, evidence.h and causes/ have those of further kinds. They hold at
 * the end of each entry:
 *
 *  1. `unclaimed` and `quota` stand exactly while their causes do. So does `source`, which also
 *     begins some time after the last run, and so do `token` and `skipped`.
 *  2. `restored` stands from a restore, or the load of a directory that was not frozen, until it is
 *     dismissed. The unconfirmed users are the active ones that no command has written since.
 *  3. No role with a user is lost, and no administrative command loses one.
 *  4. A dismissal ends its warning, and has an audit record only if the warning stood.
 *  5. The list and the counts have exactly the directories that show a warning.
 *  6. Only an ANNOUNCE in a directory that is not frozen adds events of warnings. A kind begins and
 *     ends in turn, begins at most hourly, and otherwise is then announced as it stands.
 *  7. Exactly the warnings that have stood get an end. `roles_lost` is announced after 20 s, and
 *     again when it becomes large.
 */
#ifndef ROLLCALL_TESTS_SIM_ATTENTION_H
#define ROLLCALL_TESTS_SIM_ATTENTION_H

#include "tests/sim/service/service_state.h"

struct attention *attention_new(void);
void attention_free(struct attention *all);
/* Checks the rules, after people_record. `command` is nullptr if the entry has none. Returns true
 * if the entry has dismissed a warning. */
bool attention_record(const struct state_view *view, const struct users_command *command,
                      const struct users_answer *answer);

#endif
