/*
 * The memberships that rows state: the `members` of a group, the `groups` of a user, and columns
 * such as `memberOf`. The last two may name a group by its name, which need not be in any file.
 */
#ifndef ROLLCALL_CTL_IMPORT_MEMBERSHIPS_H
#define ROLLCALL_CTL_IMPORT_MEMBERSHIPS_H

#include "app/ctl/import/relink.h"

struct named_group {
    struct named_group *next; /* in the order of their first mention */
    uint64_t hash;            /* of the folded name */
    uint64_t origin;          /* a hash of the id or LDAP name that came with it, or 0 */
    uint64_t ref;             /* 0 until the group exists */
    bool is_shared;           /* Different groups have this name, so nobody joins it. */
    uint64_t members;
    uint64_t *lost; /* the lost-link counter of the first file that names the group */
    struct bytes name, external_id;
};

struct group_member {
    const uint64_t *group;
    uint64_t member;
};

/* A zeroed struct is empty. */
struct memberships {
    struct group_member *at;
    size_t count, capacity;
    struct named_group *first, *last;
    void *by_name; /* a tree of tsearch() */
    bool no_memory;
};

/* The links of one row. */
struct row_links {
    const struct relink *relink;
    const uint64_t *ref; /* the row's new reference, in its file's `refs` */
    /* An earlier run imported the file. Links between two such files are not sent again. */
    bool done;
    uint64_t *lost; /* the lost-link counter of the row's file */
    uint64_t dropped;
    bool has_placeholder; /* A cell has a text such as `System.Object[]` instead of a list. */
    char first_dropped[64];
};

/* Returns true if the link must be sent. If its target is missing, it is counted as dropped. */
bool memberships_accept(struct row_links *links, struct relink_target target, struct bytes id);
void memberships_add_row(struct memberships *all, struct row_links *links,
                         const struct import_row *row);
/* Returns the group of this name, or NULL if no row has named it. */
struct named_group *memberships_find_group(const struct memberships *all, struct bytes name);
/* Sorts the memberships by group and member. The named groups must have their references. */
void memberships_sort(struct memberships *all);
void memberships_done(struct memberships *all);

#endif
