/* The names of roles. A list has them in ascending order, between single spaces. */
#ifndef ROLLCALL_DIRECTORY_LANGUAGE_ROLE_H
#define ROLLCALL_DIRECTORY_LANGUAGE_ROLE_H

#include "raft/base/schema.h"

#define ROLES_MAX                  64u
#define ROLE_NAME_BYTES_MAX        63u
#define ROLE_LIST_BYTES_MAX        4096u /* of at most ROLES_MAX names */
#define OWN_ROLES_MAX              256u  /* of a directory */
#define OWN_ROLES_BYTES_MAX        8192u /* the sum of their names */
#define ROLE_SLOTS                 (ROLES_MAX + OWN_ROLES_MAX)
#define ROLE_HELD_BYTES_MAX        (ROLE_LIST_BYTES_MAX + OWN_ROLES_BYTES_MAX + OWN_ROLES_MAX)
#define ROLE_DESCRIPTION_BYTES_MAX 512u
#define MAPPINGS_MAX               10000u /* of a directory, whose quota does not count them */
#define MAPPINGS_WAITING_MAX       1000u  /* of the deleted groups of a directory */
#define MAPPINGS_WAIT_MS           (UINT64_C(30) * 24 * 3600 * 1000)
#define MAPPING_NAME_BYTES_MAX     1024u /* A mapping shows this much of its group's name. */
#define GROUP_KEY_BYTES_SHOWN      256u  /* of its externalId, there and in a list of groups */

/* The reason in a USERS_ROLE_FAULT, and what its `name` is. The numbers are stored. */
enum role_fault {
    ROLE_UNKNOWN = 1, /* the role */
    ROLE_EXISTS,      /* the role */
    ROLE_IN_USE,      /* a directory that uses it; empty if that one is being loaded */
};

/* Returns true if the name matches [a-z0-9][a-z0-9_.:-]{0,62}. */
bool role_name_is_common(struct bytes name);
/* Returns true if the name matches _[a-z0-9_.:-]{1,62}, as a directory's own roles do. */
bool role_name_is_own(struct bytes name);
bool role_name_valid(struct bytes name); /* of either kind */
/* Compares two struct bytes in the order of a list. */
int role_name_compare(const void *a, const void *b);
/* An empty list is valid. The first takes ROLES_MAX names, the second all that a user can hold. */
bool role_list_valid(struct bytes list);
bool role_list_held_valid(struct bytes list);
bool role_list_has_own(struct bytes list);
/* Writes the list without this name, and returns what it has written. */
struct bytes role_list_without(struct writer *out, struct bytes list, struct bytes name);
/* Takes the first name from the list, or returns false if it is empty. */
bool role_list_next(struct bytes *list, struct bytes *ret_name);
/* Adds a name in its place to the list that is all of `list`, unless it is there. */
void role_list_add(struct writer *list, struct bytes name);
/* Adds the list to JSON as an array. */
void role_list_json(struct writer *out, const char *member, struct bytes list);

#endif
