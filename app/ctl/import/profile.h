/* The attributes that the columns of a row give a user, beyond its name and email. */
#ifndef ROLLCALL_CTL_IMPORT_PROFILE_H
#define ROLLCALL_CTL_IMPORT_PROFILE_H

#include "app/ctl/import/row.h"

struct profile {
    struct bytes document; /* for SCIM_CREATE_SIMPLE; empty if name and email suffice */
    bool inactive;
};

/* Reads a row that row_user() has accepted. `out` holds the document, and is bad if it is full. */
struct profile profile_of(const struct import_row *row, struct user_texts texts,
                          struct writer *out);

#endif
