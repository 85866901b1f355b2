/* Functions that apply commands to users and groups. Only raft/directory may include this file. */
#ifndef ROLLCALL_DIRECTORY_SCIM_PRIVATE_H
#define ROLLCALL_DIRECTORY_SCIM_PRIVATE_H

#include "raft/directory/store/store_private.h"

/* --- users.c. Its answers may borrow from the view. ------------------------------------------- */

struct users_answer users_create(struct applying *entry);
struct users_answer users_change(struct applying *entry, struct users_patch patch);
/* Builds the answer to a successful PATCH of user `id`. */
struct users_answer users_answer_patch(const struct applying *entry, uint64_t id);
struct users_answer users_delete(struct applying *entry);
struct users_answer users_withdraw(struct applying *entry);
struct users_answer users_erase(struct applying *entry);
/* Reads the row of a user or a group, and checks the command's conditions. Like users_check_quota,
 * it returns false if the command is refused, and `ret_answer` then says why. */
bool users_find(const struct applying *entry, uint64_t id, struct row *row,
                struct users_answer *ret_answer);
bool users_check_email(const struct applying *entry, const struct user_row *user,
                       struct users_answer *ret_answer);
/* `old_bytes` is what the user counted against the quota before the write, or 0 if it is new. */
bool users_check_quota(const struct applying *entry, const struct user_row *user,
                       uint64_t old_bytes, struct users_answer *ret_answer);

/* --- ids.c ------------------------------------------------------------------------------------ */

/* Returns the id for the user or group that the entry creates, or 0 if none is left. */
static inline uint64_t ids_next(const struct applying *entry, enum item_type type)
{
    uint64_t last = type == ITEM_USER ? entry->directory.last_id : entry->directory.last_group;
    return entry->kept_id != 0 ? entry->kept_id : view_next_id(entry->view, last);
}

struct users_answer ids_reserve(struct applying *entry);
struct users_answer ids_keep(struct applying *entry);

/* --- write.c ---------------------------------------------------------------------------------- */

/* Returns true if the document or the operations, and the change of members, are well formed. */
bool scim_command_valid(const struct users_scim *command);
/* Returns a copy of the command for estimating its work. A creation has no id, but it may turn out
 * to update a stored user or group (matching.h). If that update could change memberships or roles,
 * the copy gets the stored id, so that the estimate can include those changes. */
struct users_command scim_resolve(const struct state_view *view,
                                  const struct users_command *command);
/* Carries out a command of any size, or rejects it if it is invalid. */
struct users_answer scim_write(struct applying *entry, const struct users_scim *command);

/* --- members.c and groups.c ------------------------------------------------------------------- */

/*
 * These begin a change of memberships that members_continue finishes, so each must be the last
 * thing that a command does. groups_store takes the group's row, with version 0 if it is new, its
 * new document, and a valid command. members_delete removes a user or a group from its groups, and
 * deletes it. For an ERASE it goes on with erasure_next.
 */
struct users_answer groups_store(struct applying *entry, struct group_row group,
                                 struct bytes document, const struct users_scim *command);
struct users_answer groups_delete(struct applying *entry, const struct group_row *group);
void members_delete(struct applying *entry, uint64_t ref);
void members_follow_deactivation(struct applying *entry, uint64_t ref);
void members_deactivate_unclaimed(struct applying *entry);
void members_release_keys(struct applying *entry);
void members_forget_role(struct applying *entry, uint64_t slot);
/* Continues the change of memberships, if there is one, for about `budget` of work. On the first
 * call, `*answer` must hold the command's provisional answer. Returns true when nothing is left,
 * and then sets `*answer` to the final answer. */
bool members_continue(struct applying *entry, uint64_t budget, struct users_answer *answer);
void members_work_free(struct members_work *work); /* It accepts nullptr. */
/* Returns a rough upper bound for the work of the command's membership changes. */
uint64_t members_cost(const struct state_view *view, const struct users_command *command);

/* Deletes at most `most` rows that deleted groups have left. */
void groups_sweep(struct state_view *view, uint32_t most);
/* Counts the rows of TABLE_MEMBERS that deleted groups have left in a directory. Returns false if a
 * group that is recorded as deleted still exists. */
bool groups_count_dead(const struct state_view *view, uint64_t directory, uint64_t *ret_members);
/* Asserts that a membership or departure agrees with the other rows. It ignores other tables. */
void groups_check(const struct state_view *view, const struct row *row);

/* --- stages.c --------------------------------------------------------------------------------- */

struct users_answer stages_store(struct applying *entry);
struct users_answer stages_finish(struct applying *entry);
/* A large command is sent in parts, followed by a FINISH. This deletes the stored parts that belong
 * to the entry's FINISH. */
void stages_drop(struct applying *entry);
/* Deletes up to `most` expired parts of large commands, and returns the number deleted. */
uint32_t stages_sweep(struct state_view *view, uint32_t most);

#endif
