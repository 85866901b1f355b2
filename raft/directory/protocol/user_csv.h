/*
 * Users as CSV, below a line that names the columns. A missing email is an empty field.
 *
 * A row with inner apostrophes (csv.h) has its id in quotes, and import removes them only from such
 * a row. Exports up to 0.7.0 have neither, so in them the apostrophe of `x;'=1` is the user's own.
 */
#ifndef ROLLCALL_DIRECTORY_USER_CSV_H
#define ROLLCALL_DIRECTORY_USER_CSV_H

#include "raft/base/csv.h"
#include "raft/directory/protocol/user.h"

/* The headers of /users, and of `rollcallctl export`, whose import must keep leavers inactive. */
#define USER_CSV_HEAD             "id,name,email\r\n"
#define USER_CSV_HEAD_WITH_STATUS "id,name,email,active\r\n"

/* Each writes at most USER_JSON_BYTES_MAX bytes (user_json.h). */
void user_csv_put(struct writer *out, const struct user *user, enum csv_mode mode);
void user_csv_put_with_status(struct writer *out, const struct user *user, enum csv_mode mode);

#endif
