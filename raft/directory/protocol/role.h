/*
 * Role names and role lists. A role list is text: names in ascending order, separated by single
 * spaces. Common roles exist in all directories, and a custom ("own") role exists in only one
 * directory.
 */
#ifndef ROLLCALL_DIRECTORY_PROTOCOL_ROLE_H
#define ROLLCALL_DIRECTORY_PROTOCOL_ROLE_H

#include "raft/base/schema.h"

#define ROLES_MAX                  64u
#define ROLE_NAME_BYTES_MAX        63u
#define ROLE_LIST_BYTES_MAX        4096u /* room for a list of ROLES_MAX names */
#define OWN_ROLES_MAX              256u  /* custom roles per directory */
#define OWN_ROLES_BYTES_MAX        8192u /* the total length of a directory's custom role names */
#define ROLE_SLOTS                 (ROLES_MAX + OWN_ROLES_MAX)
#define ROLE_HELD_BYTES_MAX        (ROLE_LIST_BYTES_MAX + OWN_ROLES_BYTES_MAX + OWN_ROLES_MAX)
#define ROLE_DESCRIPTION_BYTES_MAX 512u
#define MAPPINGS_MAX               10000u /* per directory; the quota does not count them */
#define MAPPINGS_WAITING_MAX       1000u  /* mappings of deleted groups, per directory */
#define MAPPINGS_WAIT_MS           (UINT64_C(30) * 24 * 3600 * 1000)
#define MAPPING_NAME_BYTES_MAX     1024u /* A mapping shows this much of its group's name. */
#define GROUP_KEY_BYTES_SHOWN      256u  /* Mappings and lists show this much of an externalId. */

/* The reason in a USERS_ROLE_FAULT answer. The values are stored, so they must not change. */
enum role_fault {
    ROLE_UNKNOWN = 1, /* The answer's `name` is the unknown role. */
    ROLE_EXISTS,      /* `name` is the existing role. */
    /* `name` is a directory that uses the role. It is empty if that directory is still being
     * loaded. */
    ROLE_IN_USE,
};

/* Returns true if the name matches [a-z0-9][a-z0-9_.:-]{0,62}. */
bool role_name_is_common(struct bytes name);
/* Returns true if the name matches _[a-z0-9_.:-]{1,62}, as those of custom roles do. */
bool role_name_is_own(struct bytes name);
bool role_name_valid(struct bytes name); /* Accepts common and custom roles. */
/* Compares two role names, each a struct bytes, in the order of a role list. */
int role_name_compare(const void *a, const void *b);
/* role_list_valid allows ROLES_MAX names, and role_list_held_valid allows ROLE_SLOTS, the most
 * roles that a user can hold. An empty list is valid. */
bool role_list_valid(struct bytes list);
bool role_list_held_valid(struct bytes list);
bool role_list_has_own(struct bytes list);
/* Writes the list without this name, and returns what it has written. */
struct bytes role_list_without(struct writer *out, struct bytes list, struct bytes name);
/* Takes the first name from the list, or returns false if it is empty. */
bool role_list_next(struct bytes *list, struct bytes *ret_name);
/* Inserts a name in sorted order, unless it is present. The writer must hold only the list. */
void role_list_add(struct writer *list, struct bytes name);
/* Adds the list to JSON as an array. */
void role_list_json(struct writer *out, const char *member, struct bytes list);

#endif
