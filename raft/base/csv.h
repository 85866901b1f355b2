/*
 * CSV (RFC 4180): records of fields, a separator between two fields and a line end behind each
 * record. A field that holds a separator, a quote or a line end stands in quotes, those in it
 * doubled.
 *
 * The writer uses commas and CR LF. The reader also takes what spreadsheets and people write: any
 * separator, LF or CR as a line end, blanks around a quoted field, and quotes inside an unquoted
 * field. A quoted field ends with its quote, even in a malformed record: a quote that is never
 * closed costs the rest of the file, because no line in it is known to be a record.
 */
#ifndef ROLLCALL_BASE_CSV_H
#define ROLLCALL_BASE_CSV_H

#include "raft/base/bytes.h"

enum csv_mode {
    /*
     * A text that a spreadsheet would run as a formula gets a leading apostrophe: one that begins
     * with = + - @, a tab or a CR, also after any number of apostrophes and blanks.
     *
     * A spreadsheet that expects another separator may begin a cell within a text. So an inner
     * apostrophe follows each semicolon, tab or line end that stands before = + - @, also before
     * apostrophes, quotes and blanks that lead to one.
     */
    CSV_GUARDED,
    CSV_EXACT,
};

/* Writes one field, without a separator. A text that csv_trim() would shorten is quoted. */
void csv_put_field(struct writer *out, struct bytes text, enum csv_mode mode);
/* Returns a field without the leading apostrophe that CSV_GUARDED adds. Other apostrophes stay. */
struct bytes csv_unguard(struct bytes field);
/* Appends a field to `store` without the inner apostrophes of CSV_GUARDED, and returns the copy. */
struct bytes csv_unguard_inner(struct bytes field, struct writer *store);
/* Returns a UTF-8 text without ASCII controls, Unicode spaces and byte order marks at its ends. */
struct bytes csv_trim(struct bytes text);

/* Returns the length of the first character if csv_trim() would remove it, or 0. */
size_t csv_blank_len(struct bytes text);
/* Returns true if the first character is = + - or @, also in its full-width form. */
bool csv_begins_with_sign(struct bytes text);
/* Returns true if CSV_GUARDED adds a leading apostrophe to this text. */
bool csv_needs_guard(struct bytes text);
/* Returns true if CSV_GUARDED adds an inner apostrophe to this text. */
bool csv_needs_inner_guard(struct bytes text);
/* Each of LF, CR LF, CR CR LF and a lone CR counts once. */
uint64_t csv_count_line_ends(struct bytes text);

/* Further fields are dropped if they are empty. */
#define CSV_FIELDS_MAX       512u
#define CSV_RECORD_BYTES_MAX (64u << 10)

struct csv_record {
    size_t len;        /* from its first byte to the next record's */
    const char *wrong; /* nullptr, or why it is none */
    uint32_t fields;   /* at least 1; an empty line has an empty one */
    struct bytes field[CSV_FIELDS_MAX];
    bool quoted[CSV_FIELDS_MAX];
};

/*
 * Reads the record at the beginning of `text`, which goes on to the end of the file. Fields point
 * into `text`, or into `store` if they had doubled quotes.
 */
void csv_read(struct bytes text, char separator, uint8_t store[static CSV_RECORD_BYTES_MAX],
              struct csv_record *ret_record);

#endif
