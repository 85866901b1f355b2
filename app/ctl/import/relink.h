/*
 * Maps the ids in the files of a run to the new ones. Resources are created without members and
 * manager. When all exist, linker.h adds these links with commands that may be repeated. An id
 * counts only if it belongs to exactly one user, or to exactly one group, in the files.
 */
#ifndef ROLLCALL_CTL_IMPORT_RELINK_H
#define ROLLCALL_CTL_IMPORT_RELINK_H

#include "app/ctl/import/lines.h"
#include "raft/directory/protocol/command.h"

/* Room for the text of an id. A longer one is compared as JSON. */
#define RELINK_ID_BYTES 1024u

struct relink_file {
    struct lines *lines;
    uint64_t *refs;   /* the new reference of each row, or 0; NULL: the file has no ids or groups */
    uint64_t settled; /* The references of the rows before this one are final. */
    bool done;        /* An earlier run has imported all of it. */
    bool has_ids;
};

/* A zeroed struct is empty. `highest` and `beyond` are indexed by enum item_type. */
struct relink {
    struct old_id *ids;
    size_t count;
    uint64_t highest[2]; /* the highest keepable id, including refused rows and links */
    uint64_t beyond[2];  /* the lowest id above USERS_KEPT_ID_MAX, or 0 */
    bool has_users;
};

/* Reads all rows for their ids, and rewinds them. The caller frees `file->refs`. Returns false if
 * there is no memory. */
NODISCARD bool relink_add(struct relink *relink, struct relink_file *file);
/* Prepares for lookups. First add all files, and load the `refs` of those that are done. */
void relink_sort(struct relink *relink);
void relink_done(struct relink *relink);

/* Returns the id that a row has in its file, or nothing. */
struct bytes relink_old_id(const struct import_row *row, struct writer *store);
/* Returns the row's old id as a reference if it is unique and has Rollcall's shape, or else 0. */
uint64_t relink_keepable(const struct relink *relink, const struct import_row *row);

/* The row that an id names. `ref` is NULL if there is no such row, or more than one. */
struct relink_target {
    const uint64_t *ref;
    bool is_lost; /* There is no such row, or it is known to be refused. */
    bool done;    /* An earlier run has imported the row's file. */
};
struct relink_target relink_find(const struct relink *relink, enum item_type type, struct bytes id);
/*
 * Finds the row that an element of `members` names. Its `type` or `$ref` says whether that is a
 * user or a group. Without either, users are searched first.
 */
struct relink_target relink_member(const struct relink *relink, struct bytes element);
/* Returns true if the row is a group that has members, and all of them are lost. */
bool relink_is_orphan(const struct relink *relink, const struct import_row *row);

/*
 * Returns the document's manager if it needs a new id, which is when its value is a user's id in
 * the files or has the shape of a Rollcall id. Otherwise it returns nothing.
 */
struct bytes relink_manager(const struct relink *relink, struct bytes document);
/* Returns the document with an empty manager in the place of one that needs a new id. */
struct bytes relink_detach(const struct relink *relink, struct bytes document, struct writer *out);

#endif
