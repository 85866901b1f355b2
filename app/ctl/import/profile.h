/* The attributes that the columns of a row give a user, beyond its name and email. */
#ifndef ROLLCALL_CTL_IMPORT_PROFILE_H
#define ROLLCALL_CTL_IMPORT_PROFILE_H

#include "app/shared/reader/row.h"

struct profile {
    struct bytes document; /* for SCIM_CREATE_SIMPLE; empty if name and email suffice */
    bool inactive;
};

/*
 * Builds the SCIM document for a row that row_user() has accepted. The document is written to
 * `out`, and `out->bad` is set if it does not fit.
 */
struct profile profile_of(const struct import_row *row, struct user_texts texts,
                          struct writer *out);

#endif
