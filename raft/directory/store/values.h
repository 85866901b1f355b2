/*
 * Finds users and groups by the value of an attribute, and the owners of unique names.
 *
 * Plain users (person.h) are not in INDEX_VALUES, and are found through INDEX_EMAILS instead. A
 * plain user's userName is its email, unless it has the flag PERSON_NAMED_BY_ID. Rows from before
 * FORMAT_ROWS have no flags. If several of them share a folded email, it is the userName of the
 * user with the lowest id.
 */
#ifndef ROLLCALL_DIRECTORY_VALUES_H
#define ROLLCALL_DIRECTORY_VALUES_H

#include "raft/directory/store/value_index.h"

#define VALUES_NONE UINT64_MAX

/* Returns the table and the key of a user's or a group's row, for view_get. */
static inline struct row row_of_ref(uint64_t directory, uint64_t ref)
{
    if (ref_type(ref) == ITEM_USER)
        return (struct row){.table = TABLE_USERS,
                            .user = {.directory = directory, .id = ref_id(ref)}};
    return (struct row){.table = TABLE_GROUPS,
                        .group = {.directory = directory, .id = ref_id(ref)}};
}

/* Returns the lowest id above `after` that may have this value, plain users included, or
 * VALUES_NONE. `value` must be folded, unless it is an external id. */
uint64_t values_next(const struct state_view *view, uint64_t directory, enum value_kind kind,
                     struct bytes value, uint64_t after);
/* Like values_next, but passes over inactive users where many of them can share the value. */
uint64_t values_next_active(const struct state_view *view, uint64_t directory, enum value_kind kind,
                            struct bytes value, uint64_t after);
/* Like the two functions above, but they pass over users who have this email only beside their main
 * one. */
uint64_t values_next_by_main_email(const struct state_view *view, uint64_t directory,
                                   struct bytes email, uint64_t after);
uint64_t values_next_active_by_main_email(const struct state_view *view, uint64_t directory,
                                          struct bytes email, uint64_t after);
/* Gives the next user above `after` that may have this email, which need not be folded. */
bool values_next_by_email(const struct state_view *view, uint64_t directory, struct bytes email,
                          uint64_t after, struct user_row *ret_user);

/* Returns the id of the user with this userName, or of the group with this displayName, or 0. A
 * name "user-N" is reserved for user N, even if there is no such user, and sets `*ret_reserved`. */
uint64_t values_owner(const struct state_view *view, uint64_t directory, enum item_type type,
                      struct bytes name, bool *ret_reserved);

/* Returns the id of another group whose displayName conflicts with this group's, or 0. Groups may
 * share a name only if each has an externalId, and these differ. */
uint64_t values_rival(const struct state_view *view, const struct group_row *group);

/* Returns the document of a user. That of a plain user is written to `scratch`, which needs room
 * for PERSON_PLAIN_BYTES_MAX. */
struct bytes values_document(const struct state_view *view, const struct user_row *user,
                             struct writer *scratch);

/* Like view_get, for a user or a group that is about to change. It may write to the view, which
 * invalidates rows that were read earlier. */
bool values_get_for_write(struct state_view *view, struct row *row);

#endif
