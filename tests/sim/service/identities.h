/*
 * The rules of `match`, `leavers_lose_groups` and `live`. A model predicts a directory's users and
 * groups from those before the entry, by scanning them. These rules hold at the end of each entry:
 *
 *  1. A SCIM creation or replacement of a user is refused exactly if the model refuses it.
 *     Otherwise it creates, claims, brings back and renames the model's users, and no others.
 *  2. The creation of a group claims the model's group, or none. For a name that a marked group
 *     has, or that a release has left to several, see releases.h.
 *  3. A SCIM write or a change of settings that fails, also at the quota, changes nobody.
 *  4. A deactivated user loses its groups with `leavers_lose_groups`. Otherwise, it loses
 *     those without a key or a mark if the directory matches by key.
 *  5. Going live deactivates exactly the unclaimed users, if the directory matches by key.
 *     A release begins a rehearsal, and takes every user's key and nothing else.
 *  6. The settings are those that were last written, also after a restore. The first event of an
 *     entry is directory.live exactly if `live` has changed.
 *  7. `unclaimed_users` is the number of active users without a key.
 *
 * The model does not predict a PATCH, a staged write, or a write with a key that several users got
 * while the directory matched by name.
 */
#ifndef ROLLCALL_TESTS_SIM_IDENTITIES_H
#define ROLLCALL_TESTS_SIM_IDENTITIES_H

#include "tests/sim/service/service_state.h"

struct identities *identities_new(void);
void identities_free(struct identities *all);
/* Takes over the settings, which a restore must keep. */
void identities_inherit(struct identities *all, const struct identities *old);
/* Checks the rules. `command` is nullptr if the entry has none. */
void identities_record(const struct state_view *view, const struct users_command *command,
                       const struct users_answer *answer);

bool identities_is_live(uint32_t name);
bool identities_has_been_live(uint32_t name);

#endif
