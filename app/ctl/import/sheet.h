/* The rows of a CSV file: finds its header and separator, and passes over what is not a row. */
#ifndef ROLLCALL_CTL_IMPORT_SHEET_H
#define ROLLCALL_CTL_IMPORT_SHEET_H

#include "app/ctl/import/row.h"

/* In FILE.refused, this ends the reason of a row in which each formula got an apostrophe (marks.h).
 * Unlike quotes, it survives when a spreadsheet saves the file. */
#define SHEET_GUARD_NOTE " (import removes the apostrophes added to this row)"

struct sheet {
    struct bytes text;
    struct bytes head; /* the header, without its line end */
    size_t at;         /* where the next record begins */
    char separator;
    bool exact;       /* apostrophes before formulas belong to the text */
    bool verbatim;    /* Blanks around unquoted fields are kept, as Rollcall's exports need. */
    bool prefixed;    /* every text has an apostrophe in front, as Auth0 writes them */
    bool is_export;   /* It has the columns of Rollcall's export, which marks no numbers. */
    bool has_reasons; /* It is a FILE.refused. */
    struct csv_record record;
    uint8_t unguarded[CSV_RECORD_BYTES_MAX]; /* for the fields of a FILE.refused */
};

/* Finds the header, and adds its columns. */
NODISCARD bool sheet_open(struct sheet *sheet, struct bytes text, bool exact,
                          struct columns *columns, char why[static WHY_BYTES]);
/* Reads the next row. Returns false at the end. */
bool sheet_next(struct sheet *sheet, struct columns *columns, struct import_row *row);
/* Returns true if the record is a row of FILE.refused with SHEET_GUARD_NOTE. */
bool sheet_has_guard_note(const struct sheet *sheet, const struct csv_record *record);
/* Refuses a row whose name is probably a footer, a comment, or a row with another separator. */
void sheet_check_user(const struct sheet *sheet, const struct columns *columns,
                      const struct user_texts *texts, struct import_row *row);

#endif
