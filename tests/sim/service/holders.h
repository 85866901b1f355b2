/*
 * A model of the domains that directories claim. It follows only the commands, and predicts each
 * answer and each row, also after a restore. So these rules hold:
 *
 *  1. No lookup and no load gives a domain a second holder. Only an administrator does.
 *  2. No lookup ends a verification. One that was made for an earlier claim changes nothing.
 *  3. Support and the directory's set-up links may only claim, request a check, and delete. No
 *     other token writes, and nobody does in a frozen directory.
 *  4. A deleted directory holds no domain, and neither does an unfinished load.
 *  5. A command has an audit record exactly if it creates or deletes the claim, or changes
 *     `verified` or `dns`.
 *  6. A claim that is verified, `found` or `taken` gets no lookup unless one is requested. The
 *     sender's queues have exactly the other claims of the directories that are not frozen.
 */
#ifndef ROLLCALL_TESTS_SIM_HOLDERS_H
#define ROLLCALL_TESTS_SIM_HOLDERS_H

#include "tests/sim/service/service_state.h"

#define HOLDERS_DOMAINS 3u /* All directories compete for these. */

struct holders *holders_new(void);
void holders_free(struct holders *all);
/* Fills a new model with that of a cluster whose backup is being taken. */
void holders_inherit(struct holders *all, const struct holders *old);

struct bytes holders_domain(uint64_t number);
/* Checks the rules. `command` is nullptr if the entry has none. Returns true if it needs a record.
 */
bool holders_record(const struct state_view *view, const struct users_command *command,
                    const struct users_answer *answer);

#endif
