/*
 * Maps the ids in the imported files (old ids) to the ids in the directory. Resources are first
 * created without members and manager. When all exist, linker.h adds these links with idempotent
 * commands. An old id is resolved only if exactly one user, or exactly one group, has it.
 */
#ifndef ROLLCALL_CTL_IMPORT_RELINK_H
#define ROLLCALL_CTL_IMPORT_RELINK_H

#include "app/shared/reader/lines.h"
#include "app/ctl/import/managers.h"
#include "raft/directory/protocol/command.h"

/* The buffer size for a decoded id. A longer id is compared in its JSON-encoded form. */
#define RELINK_ID_BYTES 1024u

struct relink_file {
    struct lines *lines;
    /* Each row's id in the directory, or 0. The array is nullptr if the file has no ids or groups.
     */
    uint64_t *refs;
    uint64_t settled; /* This many entries at the start of `refs` are final. */
    bool done;        /* An earlier run has imported the whole file. */
    bool is_resumed;  /* An earlier run has imported some or all of the file. */
    bool has_ids;
    bool
        resends_managers; /* --manager-by brings back those that an earlier run may have dropped. */
};

/* A zeroed struct is empty. `highest` and `beyond` are indexed by enum item_type. */
struct relink {
    struct old_id *ids;
    size_t count;
    uint64_t highest[2]; /* the highest id up to USERS_KEPT_ID_MAX in any row or link */
    uint64_t beyond[2];  /* the lowest id above USERS_KEPT_ID_MAX, or 0 */
    bool has_users;
    struct managers managers;
};

/*
 * Collects the ids of all rows, and rewinds the file. The caller frees `file->refs`. Returns false
 * if there is no memory.
 */
[[nodiscard]] bool relink_add(struct relink *relink, struct relink_file *file);
/* Prepares for lookups. First add all files, and load the `refs` of files imported earlier. */
void relink_sort(struct relink *relink);
void relink_done(struct relink *relink);

/* Returns the id that a row has in its file, or nothing. */
struct bytes relink_old_id(const struct import_row *row, struct writer *store);
/*
 * Returns the row's id if import can try to keep it, or else 0. Such an id is unique in the files
 * and has Rollcall's format, such as 7 or g7.
 */
uint64_t relink_keepable(const struct relink *relink, const struct import_row *row);

/* The row that an id names. `ref` is nullptr if there is no such row, or more than one. */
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
/* Returns true if the row is a group with members, all of which are refused or not found. */
bool relink_is_orphan(const struct relink *relink, const struct import_row *row);

/*
 * Returns the user's `manager` object if its value is an old id that must be mapped to a new one.
 * That is so if a user in the files has this id, or if it looks like a Rollcall id, such as 7. For
 * any other value, such as a person's name, or if managers_use() keeps it, the result is empty.
 */
struct bytes relink_manager(const struct relink *relink, const struct import_row *row,
                            struct bytes document);
/*
 * Returns the document, with its manager emptied if relink_manager() says that the manager needs a
 * new id. The linker sets the manager later.
 */
struct bytes relink_detach(const struct relink *relink, const struct import_row *row,
                           struct bytes document, struct writer *out);

#endif
