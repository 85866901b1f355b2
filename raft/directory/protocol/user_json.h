/* A user as JSON: {"id":7,"name":"Alice","email":"alice@example.org"}, or without the email.
 * An inactive user ends in "active":false. */
#ifndef ROLLCALL_DIRECTORY_USER_JSON_H
#define ROLLCALL_DIRECTORY_USER_JSON_H

#include "raft/base/json.h"
#include "raft/directory/protocol/command.h"

/* The most bytes that user_json_put writes. */
#define USER_JSON_BYTES_MAX (76u + JSON_STRING_BYTES_MAX(USER_TEXTS_BYTES_MAX))

void user_json_put(struct writer *out, const struct user *user);

/*
 * Reads what user_json_put wrote of an active user (its index is 0: the JSON does not tell it). Its
 * texts are written to `texts`, and borrowed from there. A bad reader, or writer, for anything
 * else.
 */
struct user user_json_get(struct reader *in, struct writer *texts);

#endif
