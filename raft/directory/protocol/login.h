/* The lookup at login and the search for groups, as workers and nodes exchange them. */
#ifndef ROLLCALL_DIRECTORY_LOGIN_H
#define ROLLCALL_DIRECTORY_LOGIN_H

#include "raft/directory/protocol/resource.h"

/* A lookup (a "question") is encoded as one of these bytes, and then the value to look up. */
enum login_key { LOGIN_USER_NAME, LOGIN_ID, LOGIN_EXTERNAL_ID, LOGIN_EMAIL, LOGIN_KEYS };
#define LOGIN_VALUE_BYTES_MAX 4096u

/* Whether a sign-in's key found its user. The numbers are part of the wire format. */
enum login_outcome { LOGIN_UNNOTED, LOGIN_FOUND, LOGIN_MISSED, LOGIN_REPORTED };
struct login_evidence {
    uint8_t outcome;
    /* A sign-in has a key, and the person's email as a hint. If the email belongs to a user that
     * the key did not find, `user` is that user's id. `holder` is the user that the key found
     * instead, or 0. */
    uint64_t user, holder;
};

/* The list of a user's groups is cut when it reaches one of these limits. */
#define LOGIN_GROUPS_MAX 5000u
#define LOGIN_LINKS_MAX  100000u    /* memberships that are followed */
#define LOGIN_BYTES_MAX  (1u << 20) /* bytes of group names and roles */

/* In the answer to a lookup, an item with this `ref` may precede the user's groups. Its `name`
 * holds the role rules (rule.h) that apply to the user. */
#define LOGIN_RULES            UINT64_MAX

#define GROUP_SEARCH_BYTES_MAX 256u
#define GROUP_NAME_BYTES_SHOWN 512u

/* clang-format off */
/*
 * The answer to a lookup is the user, encoded as an event with roles, and then the user's groups,
 * nearest first. `member` is the user, or for nested groups the next group on a shortest path to
 * the user. `name` is a JSON string. A truncated list ends with an item whose `ref` is 0. In the
 * first chunk, `changed` is the directory's sequence number. The user's document has only userName
 * and externalId, because an answer shows no more of it, and the worker validates all that it gets.
 */
#define LOGIN_GROUP_FIELDS(F) F(u64, ref) F(u64, member) F(bytes, name) F(bytes, roles)
/* A group that a search found. `name` is plain text. `users` and `groups` count direct members. */
#define GROUP_SUMMARY_FIELDS(F) \
    F(u64, ref) F(u64, users) F(u64, groups) F(bytes, name) F(bytes, roles)
/* `key` is the externalId. It is encoded only if it is not empty. */
#define GROUP_SUMMARY_ALL_FIELDS(F) GROUP_SUMMARY_FIELDS(F) F(bytes, key)
/* clang-format on */
SCHEMA_STRUCT(login_group, LOGIN_GROUP_FIELDS)
SCHEMA_STRUCT(group_summary, GROUP_SUMMARY_ALL_FIELDS)

bool login_question_valid(struct bytes question);

void put_login_group(struct writer *out, struct login_group value);
struct login_group get_login_group(struct reader *in);
void print_login_group(struct writer *out, const char *name, struct login_group value);
void put_group_summary(struct writer *out, struct group_summary summary);
struct group_summary get_group_summary(struct reader *in);

#endif
