/* Reads a CSV file: finds its header and separator, and skips titles and blank lines. */
#ifndef ROLLCALL_SHARED_READER_SHEET_H
#define ROLLCALL_SHARED_READER_SHEET_H

#include "app/shared/reader/row.h"

/*
 * If import adds an apostrophe before each formula of a row in FILE.refused (marks.h), it appends
 * this note to the row's `reason`. The next import then removes the apostrophes. Quoting could not
 * signal this, because a spreadsheet changes quotes when it saves the file.
 */
#define SHEET_GUARD_NOTE " (import removes the apostrophes added to this row)"

struct sheet {
    struct bytes text;
    struct bytes head; /* the header, without its line end */
    size_t at;         /* where the next record begins */
    char separator;
    bool exact;    /* --exact was given, so apostrophes before formulas are kept. */
    bool verbatim; /* Blanks around unquoted fields are kept, as Rollcall's exports need. */
    bool prefixed; /* every text has an apostrophe in front, as Auth0 writes them */
    /*
     * The header is that of Rollcall's export. Export adds apostrophes only before formulas, so the
     * one in `'007` is part of the value.
     */
    bool is_export;
    bool has_reasons; /* The file is a FILE.refused: its first columns are `line` and `reason`. */
    bool is_surveyed; /* All rows were read once, so none of them is a second header. */
    struct csv_record record;
    uint8_t unguarded[CSV_RECORD_BYTES_MAX]; /* holds fields after marks_unguard() */
};

/* Finds the header, and adds its columns. */
[[nodiscard]] bool sheet_open(struct sheet *sheet, struct bytes text, bool exact,
                              struct columns *columns, char why[static WHY_BYTES]);
/* Reads the next row. Returns false at the end. */
bool sheet_next(struct sheet *sheet, struct columns *columns, struct import_row *row);
/* Returns true if the record is a row of FILE.refused with SHEET_GUARD_NOTE. */
bool sheet_has_guard_note(const struct sheet *sheet, const struct csv_record *record);
/* Returns true if a roster's current row is a footer, provided that only footers follow it. */
bool sheet_may_be_footer(const struct sheet *sheet, const struct columns *columns,
                         const struct import_row *row);
/* Returns true if a roster's row has only its first cell, and a person's row may begin so. */
bool sheet_may_begin_person(const struct import_row *row);
/* Refuses a row whose name is probably a footer, a comment, or a row with another separator. */
void sheet_check_user(const struct sheet *sheet, const struct columns *columns,
                      const struct user_texts *texts, struct import_row *row);

#endif
