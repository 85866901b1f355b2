/*
 * Decides whether the managers in the files are old ids, which import replaces, or text to keep.
 *
 * The first of these decides: the option --manager-by, the directory's `manager_by`, and the row's
 * `meta.managerBy`, which `export --scim` writes. But `externalId` is the default of `manager_by`,
 * so managers that are ids arrive under it too, and a number can be either. Import then looks up
 * each distinct number among the rows' ids, and among the external IDs of the files and the
 * directory. A number that both readings give to the same row favours neither.
 *
 *   1. If no number is an external ID, all are ids.
 *   2. If ids find nobody else than external IDs do, all are external IDs.
 *   3. A reading wins if the other one misses more than half of the managers who are found.
 *   4. Otherwise it is a tie, and import drops each manager whom it might get wrong.
 *
 * The result holds for all files of the command, and so also for managers who are in none of them.
 * A row whose `meta.managerBy` is `externalId` has an external ID, unless ids find managers and
 * win.
 *
 * A number here is any text in the shape of a Rollcall id, and is stored as ref_read() returns it.
 */
#ifndef ROLLCALL_CTL_IMPORT_MANAGERS_H
#define ROLLCALL_CTL_IMPORT_MANAGERS_H

#include "app/ctl/caller.h"
#include "app/shared/reader/row.h"

struct manager_numbers {
    uint64_t *at;
    size_t count, capacity;
};

/* The field of `meta` in which an export says by which attribute it names a user's manager. */
#define MANAGERS_META_FIELD "managerBy"

enum manager_reading { READING_IDS, READING_EXTERNAL_IDS, READING_TIE };

/* What import does with a manager's value. */
enum manager_use {
    MANAGER_KEPT,     /* The value is stored as text. */
    MANAGER_REPLACED, /* The value is an old id, and becomes the new one. */
    MANAGER_IF_SAME,  /* In a tie, the value is only a row's id. It stays if that row keeps it. */
    MANAGER_DROPPED,  /* In a tie, the value could name the wrong person. */
};

/* A zeroed struct is empty. */
struct managers {
    enum admin_manager_by by;     /* the directory's setting */
    enum admin_manager_by chosen; /* the value of --manager-by, if `is_chosen` */
    bool is_chosen;
    /* A value other than the default that a row has in `meta`, or else the default. */
    enum admin_manager_by stated;
    struct manager_numbers sent, ids, external_ids;
    struct manager_numbers agreed; /* Each is both the id and the external ID of one row. */
    size_t id_digits;              /* the length of the longest number in `ids` */
    bool has_any;                  /* A row has a manager, which need not be a number. */
    bool has_unstated;             /* A row has a number as its manager, and no `meta.managerBy`. */

    /* managers_decide() sets these. */
    enum manager_reading reading;
    bool has_ids;     /* A number is the id of a row. */
    bool is_doubtful; /* The numbers are taken for ids, although some are external IDs. */
};

/* Returns a value of `manager_by` as the API spells it. */
const char *managers_word(enum admin_manager_by by);
/* Returns the `manager` object of a compiled user, or nothing. */
struct bytes managers_object(struct bytes document);

/* Notes the numbers of a row, which has this id in its file. Returns false without memory. */
[[nodiscard]] bool managers_add_row(struct managers *managers, struct import_row *row,
                                    struct bytes id);
/* Notes the external IDs that the directory already has. Returns 0 or -errno. */
[[nodiscard]] int managers_add_directory(struct managers *managers, struct caller *caller,
                                         struct scope scope);
/* Prepares for the lookups below, and logs a decision that the operator should check. */
void managers_decide(struct managers *managers);
void managers_done(struct managers *managers);

/* Decides about the value of the manager that this row has. */
enum manager_use managers_use(const struct managers *managers, const struct import_row *row,
                              struct bytes value);
/* Returns true if the directory finds managers by external ID, and a user has this one. */
bool managers_is_external_id(const struct managers *managers, uint64_t number);

#endif
