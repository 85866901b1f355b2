/*
 * Models of the warnings whose causes are a history, as listed in admin/warnings.h. Each file of
 * this folder states its rules. They hold at the end of each entry, and go on after a restore.
 */
#ifndef ROLLCALL_TESTS_SIM_CAUSES_H
#define ROLLCALL_TESTS_SIM_CAUSES_H

#include "tests/sim/service/service_state.h"

struct causes *causes_new(void);
void causes_free(struct causes *all);
void causes_inherit(struct causes *all, const struct causes *old);
/* Checks the rules, after people_record. `command` is NULL if the entry has none. */
void causes_record(const struct state_view *view, const struct users_command *command,
                   const struct users_answer *answer);

#endif
