/*
 * The rows of a JSON file. Each object is a row, whether it stands alone, in an array, or in an
 * array such as `users` inside another object. A malformed line of NDJSON costs only that line.
 * Malformed JSON over several lines refuses the file, because its rows cannot be told apart.
 */
#ifndef ROLLCALL_CTL_IMPORT_OBJECTS_H
#define ROLLCALL_CTL_IMPORT_OBJECTS_H

#include "app/ctl/import/row.h"

/* The paging information in the object around an array of rows. */
struct objects_page {
    uint64_t total; /* the rows on all pages, or 0 */
    bool has_next;  /* It points to a further page. */
    bool is_last;   /* A field such as `hasMore` is false, which overrules a cursor. */
    bool is_first;
    bool of_groups;
};

struct objects {
    struct bytes text;
    size_t at;          /* where the next value is searched */
    size_t after_array; /* inside an array: the end of the outermost value; else 0 */
    bool had_array;
    bool in_pages; /* inside an array of pages, each of which counts as an outermost value */
    struct objects_page page;
    /* For users and for groups: whether a page with a next page was seen, and one without. */
    bool continued[2], ended[2];
};

bool objects_recognize(struct bytes text);
/* Reads the next row, and adds a column for each new field. Returns false at the end. */
bool objects_next(struct objects *objects, struct columns *columns, struct import_row *row);

#endif
