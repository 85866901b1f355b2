/*
 * Decides whether the managers in the files are old ids, which import replaces, or text to keep.
 *
 * The directory's `manager_by` usually tells. But `externalId` is the default, so files whose
 * managers are ids arrive under it too, and a number can be either. Import then looks up each
 * distinct number among the rows' ids, and among the external IDs of the files and the directory.
 * The result holds for all files of the command, and so also for managers who are in none of them.
 *
 * A number here is any text in the shape of a Rollcall id, and is stored as ref_read() returns it.
 */
#ifndef ROLLCALL_CTL_IMPORT_MANAGERS_H
#define ROLLCALL_CTL_IMPORT_MANAGERS_H

#include "app/ctl/caller.h"
#include "app/ctl/import/row.h"

struct manager_numbers {
    uint64_t *at;
    size_t count, capacity;
};

/* A zeroed struct is empty. */
struct managers {
    enum admin_manager_by by;
    struct manager_numbers sent, ids, external_ids;
    size_t id_digits; /* the length of the longest number in `ids` */
    bool has_any;     /* A row has a manager, which need not be a number. */

    /* managers_decide() sets these. */
    bool are_external_ids;
    bool is_doubtful; /* The numbers are taken for ids, although some are external IDs. */
};

/* Returns the `manager` object of a compiled user, or nothing. */
struct bytes managers_object(struct bytes document);

/* Notes the numbers of a row, which has this id in its file. Returns false without memory. */
NODISCARD bool managers_add_row(struct managers *managers, struct import_row *row, struct bytes id);
/* Notes the external IDs that the directory already has. Returns 0 or -errno. */
NODISCARD int managers_add_directory(struct managers *managers, struct caller *caller,
                                     struct scope scope);
/* Prepares for the lookups below, and logs a decision that the operator should check. */
void managers_decide(struct managers *managers);
void managers_done(struct managers *managers);

/* Returns true if this value of a manager must not be taken for an id. */
bool managers_keep(const struct managers *managers, struct bytes value);
/* Returns true if the directory finds managers by external ID, and a user has this one. */
bool managers_is_external_id(const struct managers *managers, uint64_t number);

#endif
