/* The statuses that a roster has, each with its meaning and the number of its rows. */
#ifndef ROLLCALL_APP_CONNECTOR_FILE_STATUSES_H
#define ROLLCALL_APP_CONNECTOR_FILE_STATUSES_H

#include "app/connector/file/standing.h"
#include "app/connector/record.h"

/* An answer lists so many. Those that refuse a row come before the others in that choice. */
#define STATUSES_MAX 100u

/* A zeroed list is empty. */
struct statuses {
    struct records values; /* The RECORD_NAME of each is a value as the file first spells it. */
    struct statuses_item {
        const struct column
            *column; /* the first that has the value, or nullptr for STANDING_EMPTY */
        enum standing_meaning meaning;
        uint32_t rows;
        uint32_t last_row; /* the value of `statuses.rows` when it was last counted */
        bool refuses_row;
    } at[2 * STATUSES_MAX]; /* for each record of `values` */
    uint32_t rows, refusing;
};

/* `standing` and `meanings` are the results of standing_read() for the row. */
void statuses_add_row(struct statuses *statuses, const struct import_row *row,
                      const struct standing *standing,
                      const enum standing_meaning meanings[static CSV_FIELDS_MAX]);
/* Writes the fields `statuses` and `unknown_statuses`. */
void statuses_put(struct writer *out, const struct statuses *statuses);
void statuses_done(struct statuses *statuses);

#endif
