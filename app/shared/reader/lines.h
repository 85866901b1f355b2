/*
 * The users in a UTF-8 text, one after the other. lines_open() reads the whole text once to find
 * out what it is, so that an ambiguous file is refused before the first write.
 */
#ifndef ROLLCALL_SHARED_READER_LINES_H
#define ROLLCALL_SHARED_READER_LINES_H

#include "app/shared/reader/objects.h"
#include "app/shared/reader/sheet.h"

/* What separates the groups in a cell. A column that has none of these takes commas. */
#define LINES_GROUP_SEPARATORS "|;\r\n"

struct line {
    size_t offset;   /* where the row begins in the text */
    uint64_t number; /* of its first line, as an editor counts */
    /*
     * Several rows may begin between two line feeds. `key` is the count of line feeds before the
     * row plus 1, with the count of such earlier rows in its upper half. `rank` is that count of
     * line feeds plus 1, plus all such rows so far. Released versions used the line number for
     * both, which gives the same values for their files.
     */
    uint64_t key, rank;
    uint64_t row; /* the number of rows before it */
    enum row_kind kind;
    uint64_t kept; /* the reference that the row keeps, or 0 */
    struct bytes raw;
    bool torn, is_short; /* see struct import_row */
    char why[WHY_BYTES]; /* not empty: the row is refused */
};

struct lines {
    struct bytes text;
    bool csv, exact;
    struct sheet sheet;
    struct objects objects;
    struct columns columns;
    struct import_row row;
    uint64_t rows, entities;    /* in the whole text: all rows, and the SCIM resources among them */
    uint64_t short_rows;        /* those with fewer cells than the header, but more than a footer */
    uint64_t rows_above_footer; /* of a roster */
    /* The caller copies this from struct source. A row that needs such a letter is refused. */
    bool has_lost_letters;
    bool has_groups;
    /* Of users and of groups: the rows in lists that are pages, and the total that these state. */
    uint64_t paged[2], total[2];
    size_t first;               /* where the rows of a sheet begin */
    uint64_t taken;             /* rows so far */
    size_t at;                  /* the end of the last row; the counters below are valid here */
    uint64_t number, key, rank; /* the lowest values that the next row can have */
};

/*
 * `text` and `chosen`, the value of --columns or nullptr, are borrowed. For a roster, set
 * `lines->columns.roster` first. Its caller reads the statuses, and surveys the unused columns.
 */
[[nodiscard]] bool lines_open(struct lines *lines, struct bytes text, const char *chosen,
                              bool exact, char why[static WHY_BYTES]);
void lines_rewind(struct lines *lines);
/* Returns false at the end. The texts are borrowed until the next call. */
bool lines_next(struct lines *lines, struct line *ret_line, struct user_texts *ret_texts);

#endif
