/* A row of a CSV or JSON file as a list of cells, and the conversion of those cells to a user. */
#ifndef ROLLCALL_SHARED_READER_ROW_H
#define ROLLCALL_SHARED_READER_ROW_H

#include "app/shared/reader/columns.h"

struct cell {
    struct column *column;
    struct bytes text;
    bool string; /* If false, `text` is raw JSON, such as a number or an array. */
};

/* The cell that was chosen for each user field. If there is none, the entry is zeroed. */
struct row_fields {
    struct cell at[COLUMN_FIELDS];
};

/* A ROW_FLAT has only cells. A ROW_USER or ROW_GROUP has a SCIM resource (entity.h). */
enum row_kind { ROW_FLAT, ROW_USER, ROW_GROUP };

/* More than the names that are known for `active` (columns.c). */
#define ROW_STATUS_FIELDS_MAX 32u

struct import_row {
    enum row_kind kind;
    struct bytes raw;      /* as it stands in the file, without its line end */
    struct bytes resource; /* the SCIM resource: all of `raw`, or one of the row's cells */
    char why[WHY_BYTES];   /* why the row is refused, or "" if it is accepted */
    bool fatal;            /* The error in `why` refuses the whole file. */
    bool csv;
    bool torn;          /* CSV: the record is malformed, so each of its lines may be a row */
    bool is_short;      /* CSV: it has fewer fields than the header */
    bool is_misaligned; /* CSV: it is refused, because its cells do not fit the header */
    bool is_footer;     /* a roster: it is a comment, a total, or a line of the footer */
    bool of_roster;     /* It outlasts row_init(). */
    uint32_t cells;
    struct cell cell[CSV_FIELDS_MAX];
    struct row_fields fields;                /* row_user() fills these in. */
    uint8_t store[2 * CSV_RECORD_BYTES_MAX]; /* for the texts of cells that had escapes */
    uint8_t name[USER_NAME_BYTES_MAX + 1];   /* for a name that is joined from its parts */
    /* The fields such as `status` of all SCIM users in the file. They outlast row_init(). */
    uint32_t status_fields;
    struct column status_field[ROW_STATUS_FIELDS_MAX];
};

/* Begins a row without cells. */
void row_init(struct import_row *row, struct bytes raw, bool csv);
/*
 * Returns the user's name and email, which point into the row or the file. If the row is refused,
 * sets `row->why`.
 */
struct user_texts row_user(struct import_row *row);
/* Returns true if one of the parts of `text` between any of `delimiters` is an email address. */
bool row_holds_address(struct bytes text, const char *delimiters);

/* The error for a flat row that seems to be a group. `%s` is the column that suggests it. */
#define ROW_IS_GROUP                                                                             \
    "it seems to be a group, by `%s`: remove that if it is a user. Import takes groups as SCIM " \
    "resources, or from a column `groups` of the users"

/* The characters that may surround an email address in running text. */
#define ROW_WORD_DELIMITERS " ,;:|\t\r\n\"<>()[]"

#endif
