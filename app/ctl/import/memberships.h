/*
 * Collects memberships from a group's `members`, a user's `groups`, and columns such as `memberOf`.
 * A user's row may refer to a group only by name, and that group need not be in any file.
 */
#ifndef ROLLCALL_CTL_IMPORT_MEMBERSHIPS_H
#define ROLLCALL_CTL_IMPORT_MEMBERSHIPS_H

#include "app/ctl/import/relink.h"

struct named_group {
    struct named_group *next; /* the next group, in the order of first mention */
    uint64_t hash;            /* the hash of the case-folded name */
    uint64_t origin;          /* the hash of the group's id or LDAP name in the file, or 0 */
    uint64_t ref;             /* the group's id in the directory, or 0 until it is known */
    bool is_shared;           /* Different groups have this name, so nobody joins it. */
    uint64_t members;
    uint64_t *lost; /* counts unresolved memberships, for the first file that names the group */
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

/* The state for resolving one row's links, which are its members, groups and manager. */
struct row_links {
    const struct relink *relink;
    const uint64_t *ref; /* points to the row's new id in relink_file.refs */
    /*
     * An earlier run imported this row's file. If it also imported the file of a link's target,
     * that link is not sent again.
     */
    bool done;
    uint64_t *lost; /* counts the links in the row's file that could not be resolved */
    uint64_t dropped;
    bool has_placeholder; /* A cell has a text such as `System.Object[]` instead of a list. */
    char first_dropped[64];
};

/* Returns true if the link must be sent. If its target is missing, it is counted as dropped. */
bool memberships_accept(struct row_links *links, struct relink_target target, struct bytes id);
void memberships_add_row(struct memberships *all, struct row_links *links,
                         const struct import_row *row);
/* Returns the group of this name, or nullptr if no row has named it. */
struct named_group *memberships_find_group(const struct memberships *all, struct bytes name);
/* Sorts the memberships by group and member. First set each named_group.ref, the sort key. */
void memberships_sort(struct memberships *all);
void memberships_done(struct memberships *all);

#endif
