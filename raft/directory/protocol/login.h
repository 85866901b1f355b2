/* The lookup at login and the search for groups, as workers and nodes exchange them. */
#ifndef ROLLCALL_DIRECTORY_LOGIN_H
#define ROLLCALL_DIRECTORY_LOGIN_H

#include "raft/directory/protocol/resource.h"

/* A question is one of these bytes, and then the value. */
enum login_key { LOGIN_USER_NAME, LOGIN_ID, LOGIN_EXTERNAL_ID, LOGIN_EMAIL, LOGIN_KEYS };
#define LOGIN_VALUE_BYTES_MAX 4096u

/* What a lookup shows about a directory's keys. The numbers are sent. */
enum login_outcome { LOGIN_UNNOTED, LOGIN_FOUND, LOGIN_MISSED, LOGIN_REPORTED };
struct login_evidence {
    uint8_t outcome;
    /* If the hint is another user's address: that user, and the one that was found, or 0. */
    uint64_t user, holder;
};

/* The list of a user's groups is cut when it reaches one of these limits. */
#define LOGIN_GROUPS_MAX 5000u
#define LOGIN_LINKS_MAX  100000u    /* memberships that are followed */
#define LOGIN_BYTES_MAX  (1u << 20) /* of names and roles */

/* An item with this `ref` may precede the groups. Its `name` has the rules that apply (rule.h). */
#define LOGIN_RULES            UINT64_MAX

#define GROUP_SEARCH_BYTES_MAX 256u
#define GROUP_NAME_BYTES_SHOWN 512u

/* clang-format off */
/*
 * An answer is the user as an event of roles, and then its groups, nearest first. `member` is the
 * user, or the next group on a shortest way to it. `name` is a JSON string. An item whose `ref` is
 * 0 ends a list that was cut. The first chunk has the directory's sequence as `changed`.
 */
#define LOGIN_GROUP_FIELDS(F) F(u64, ref) F(u64, member) F(bytes, name) F(bytes, roles)
/* What a search finds. `name` is a text, and the numbers count direct members. */
#define GROUP_SUMMARY_FIELDS(F) \
    F(u64, ref) F(u64, users) F(u64, groups) F(bytes, name) F(bytes, roles)
/* Release 0.5.0 does not know the externalId, which takes no bytes if it is empty. */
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
