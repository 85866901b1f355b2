/*
 * Models of the warnings whose causes are a history, as listed in admin/warnings.h, and of
 * announcements. Each file of this folder states its rules. They hold at the end of each entry, and
 * go on after a restore.
 */
#ifndef ROLLCALL_TESTS_SIM_CAUSES_H
#define ROLLCALL_TESTS_SIM_CAUSES_H

#include "tests/sim/service/service_state.h"

/* The `support` tokens that announce users. */
enum announcer { ANNOUNCER_NONE, ANNOUNCER_APP, ANNOUNCER_STAGING };
/* In a load, the user with this name is an announcement of ANNOUNCER_APP. */
#define CAUSES_LOADED_ANNOUNCEMENT "announced"

struct causes *causes_new(void);
void causes_free(struct causes *all);
void causes_inherit(struct causes *all, const struct causes *old);
/* Checks the rules, after people_record. `command` is nullptr if the entry has none. */
void causes_record(const struct state_view *view, const struct users_command *command,
                   const struct users_answer *answer);

struct bytes causes_announcer_name(enum announcer announcer);
enum announcer causes_announcer_of(struct bytes name);
/* Returns true if the user was an announcement at the last call of causes_record. */
bool causes_is_announced(uint32_t name, uint64_t ref);

#endif
