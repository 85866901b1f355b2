/*
 * A user whom a search for a person has found. An "identifier" is a user's userName, externalId or
 * any of its emails. External IDs are compared exactly, and the others as folded texts (fold.h).
 */
#ifndef ROLLCALL_DIRECTORY_FOUND_H
#define ROLLCALL_DIRECTORY_FOUND_H

#include "raft/base/schema.h"
#include "raft/base/token.h"
#include "raft/directory/protocol/user.h"

#define FOUND_TEXT_BYTES_MAX 256u /* of what is sought */
#define FOUND_NAME_BYTES_MAX 256u /* A longer name is cut. */
#define FOUND_USERS_MAX      50u  /* in one directory */

enum found_match {
    FOUND_CURRENT,   /* The user has the identifier. */
    FOUND_FORMER,    /* The user exists, and an update has replaced the identifier. */
    FOUND_DELETED,   /* The user was deleted. */
    FOUND_WITHDRAWN, /* The application took its announcement back (scim/announced.h). */
    FOUND_MATCHES
};

/* clang-format off */
/* `match` is an enum found_match. Unless that is FOUND_CURRENT, `time_ms` and `actor` are those of
 * the update or the deletion. */
#define FOUND_USER_FIELDS(F) \
    F(u64, id) F(u8, match) F(u8, is_active) F(bytes, name) F(bytes, email) F(u64, time_ms) \
    F(bytes, actor)
/* clang-format on */
SCHEMA_STRUCT(found_user, FOUND_USER_FIELDS)

#define FOUND_TEXTS_BYTES_MAX (FOUND_NAME_BYTES_MAX + USER_EMAIL_BYTES_MAX + TOKEN_NAME_MAX)
#define FOUND_USER_BYTES_MAX  (32u + FOUND_TEXTS_BYTES_MAX) /* the largest encoded user */

void put_found_user(struct writer *out, struct found_user user);
struct found_user get_found_user(struct reader *in);
void print_found_user(struct writer *out, const char *name, struct found_user user);

#endif
