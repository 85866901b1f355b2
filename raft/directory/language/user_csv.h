/* Users as CSV, below a line that names the columns. A missing email is an empty field. */
#ifndef ROLLCALL_DIRECTORY_USER_CSV_H
#define ROLLCALL_DIRECTORY_USER_CSV_H

#include "raft/base/csv.h"
#include "raft/directory/language/user.h"

#define USER_CSV_HEAD "id,name,email\r\n"

/* Writes at most USER_JSON_BYTES_MAX bytes (user_json.h). */
void user_csv_put(struct writer *out, const struct user *user, enum csv_mode mode);

#endif
