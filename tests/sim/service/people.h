/*
 * The rules of roles and seats. A model computes both from scratch, from the rows of users,
 * memberships, mappings and rules. These rules hold at the end of each entry:
 *
 *  1. Each user has the model's roles. A mapping has a group, and only roles that the directory
 *     knows.
 *  2. Each user whose roles differ has one user.roles_changed, with the old and the new ones, after
 *     the entry's other events. Nobody else has one, and a load or a restore causes none. A new
 *     user has one too. No roles apply until the directory has been live.
 *  3. `active_users` is the number of active users.
 *  4. A quick loss of over 20 % of them, and of at least ten, leaves the mark of a mass removal. A
 *     mark never counts more users than the directory has lost. Going live leaves none, nor does a
 *     withdrawal. It ends when the users are back.
 *
 * The roles are also facts of truth.h, so the rules of copies.h hold for pages and receivers.
 */
#ifndef ROLLCALL_TESTS_SIM_PEOPLE_H
#define ROLLCALL_TESTS_SIM_PEOPLE_H

#include "tests/sim/service/truth.h"

#define PEOPLE_ROLES  8u             /* The model has a set of roles as so many bits. */
#define PEOPLE_OWN    UINT64_C(0x0e) /* Each directory may have these as its own. */
#define PEOPLE_APPLY  (UINT64_C(1) << PEOPLE_ROLES) /* In a fact, this bit tells [] from null. */
#define PEOPLE_ACTIVE (PEOPLE_APPLY << 1)

struct people *people_new(void);
void people_free(struct people *all);
/* Checks the rules. `command` is nullptr if the entry has none. */
void people_record(const struct state_view *view, const struct users_command *command);

/* Adds a fact for each user of the directory whose roles are not null, as of people_record. */
void people_add_roles(struct facts *facts, uint32_t name);
/* Returns a fact for each user, if roles apply. Its `value` has the user's roles. Its `stamp` has
 * those that groups and rules give it, active or not, and PEOPLE_ACTIVE. */
const struct facts *people_roles(uint32_t name);
/* Returns a set of roles as a list of protocol/role.h. The text lasts for ever. */
struct bytes people_list(uint64_t roles);
uint64_t people_set_of(struct bytes list);
/* Returns the set of the common roles and the directory's own. */
uint64_t people_known(const struct state_view *view, uint64_t directory);
/* Returns the set of roles that any user gets from a group or a rule, as of people_record. */
uint64_t people_mapped_roles(uint32_t name);
/* Returns the set of roles that a group gives, or will give once the directory is live. */
uint64_t people_roles_of_group(const struct state_view *view, uint64_t directory, uint64_t ref);
/* Returns the value of a fact for a JSON array of roles, or 0 for null. */
uint64_t people_read_roles(struct bytes array);

#endif
