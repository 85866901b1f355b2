/*
 * Reads the rows of a JSON file. Each object is a row, whether it stands alone, in an array, or in
 * an array such as `users` inside another object. If a line of NDJSON is malformed, only that line
 * is refused. If malformed JSON spans several lines, the whole file is refused, because its rows
 * cannot be told apart.
 */
#ifndef ROLLCALL_SHARED_READER_OBJECTS_H
#define ROLLCALL_SHARED_READER_OBJECTS_H

#include "app/shared/reader/row.h"

/* The paging information in the object around an array of rows. */
struct objects_page {
    uint64_t total; /* the number of rows on all pages, or 0 if unknown */
    bool has_next;  /* The page has a cursor or a link to a next page. */
    bool is_last;   /* A field such as `hasMore` is false. This overrides `has_next`. */
    bool is_first;
    bool of_groups;
};

struct objects {
    struct bytes text;
    size_t at; /* the offset in `text` at which reading continues */
    /* While an array of rows is read, the offset at which to continue after it. Otherwise 0. */
    size_t after_array;
    bool had_array;
    bool in_pages; /* The reader is inside a top-level array whose elements are pages. */
    struct objects_page page;
    /*
     * Whether a page that points to a next page was seen (`continued`), and whether a last page was
     * seen (`ended`). Both arrays are indexed by enum item_type.
     */
    bool continued[2], ended[2];
};

bool objects_recognize(struct bytes text);
/* Reads the next row, and adds a column for each new field. Returns false at the end. */
bool objects_next(struct objects *objects, struct columns *columns, struct import_row *row);

#endif
