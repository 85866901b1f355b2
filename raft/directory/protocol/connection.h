/* The state of a directory's connection to its identity provider, as a node reports it to a worker.
 * admin/connection.h has the rules. */
#ifndef ROLLCALL_DIRECTORY_PROTOCOL_CONNECTION_H
#define ROLLCALL_DIRECTORY_PROTOCOL_CONNECTION_H

#include "raft/base/schema.h"

#define CONNECTION_PEOPLE_MAX 20u /* the people that one answer names */

/* clang-format off */
/* Why a request failed. The numbers are stored, so a new cause goes at the end. */
#define REFUSAL_CAUSE_WORDS(C) \
    C(REFUSED_OTHER,               "other") \
    C(REFUSED_REVOKED_TOKEN,       "revoked_token") \
    C(REFUSED_EXPIRED_TOKEN,       "expired_token") \
    C(REFUSED_WRONG_CLIENT,        "wrong_client") \
    C(REFUSED_BAD_GRANT,           "bad_grant") \
    C(REFUSED_WRONG_URL,           "wrong_url") \
    C(REFUSED_LARGE_FILE,          "large_file") \
    C(REFUSED_FORBIDDEN,           "forbidden") \
    C(REFUSED_NOT_FOUND,           "not_found") \
    C(REFUSED_NAME_TAKEN,          "name_taken") \
    C(REFUSED_NAME_RESERVED,       "name_reserved") \
    C(REFUSED_MISSING_NAME,        "missing_name") \
    C(REFUSED_MISSING_KEY,         "missing_external_id") \
    C(REFUSED_KEY_TAKEN,           "external_id_taken") \
    C(REFUSED_KEY_CHANGED,         "external_id_changed") \
    C(REFUSED_INACTIVE_ACCOUNT,    "inactive_account") \
    C(REFUSED_OTHER_PROVIDER,      "other_provider") \
    C(REFUSED_GROUP_REPLACED,      "group_replaced") \
    C(REFUSED_GROUP_HELD,          "group_held") \
    C(REFUSED_BAD_VALUE,           "bad_value") \
    C(REFUSED_TOO_LARGE,           "too_large") \
    C(REFUSED_OVER_QUOTA,          "over_quota") \
    C(REFUSED_FROZEN,              "frozen") \
    C(REFUSED_BUSY,                "busy") \
    C(REFUSED_IGNORED_GROUPS,      "ignored_groups") \
    C(REFUSED_KEPT_KEY,            "kept_external_id") \
    C(REFUSED_SKIPPED_MEMBERS,     "skipped_members")
#define REFUSAL_CAUSE_VALUE(name, word) name,
/* clang-format on */
enum refusal_cause { REFUSAL_CAUSE_WORDS(REFUSAL_CAUSE_VALUE) REFUSAL_CAUSES };

/* Returns REFUSED_OTHER for a number that this release does not know. */
enum refusal_cause refusal_cause_known(uint64_t number);
const char *refusal_cause_text(enum refusal_cause cause);
/* Returns true if the cause keeps all of the provider's requests out. */
static inline bool refusal_cause_blocks(uint64_t cause)
{
    return cause >= REFUSED_REVOKED_TOKEN && cause <= REFUSED_LARGE_FILE;
}

enum connection_health {
    CONNECTION_UNKNOWN, /* No node sends it. */
    CONNECTION_BLOCKED,
    CONNECTION_WAITING,
    CONNECTION_ATTENTION,
    CONNECTION_GOOD,
};
/* Returns "unknown" for a number that is no enum connection_health. */
const char *connection_state_text(unsigned state);

/* What the provider could not send about a person, the most urgent first. */
enum connection_loss { LOST_CREATION, LOST_REMOVAL, LOST_CHANGE, LOST_UNKNOWN };
const char *connection_loss_text(unsigned loss);

/* clang-format off */
/* `marks` has a bit for each enum overview_mark. `block` is an enum refusal_cause, or 0. Up to
 * CONNECTION_PEOPLE_MAX packed people follow it. */
#define CONNECTION_INFO_FIELDS(F) \
    F(u8, state) F(u32, marks) F(u8, block) F(u64, passed_ms) F(u64, wrote_ms) F(bytes, token) \
    F(u64, people_total)
#define CONNECTION_PERSON_FIELDS(F) F(u64, id) F(bytes, name) F(u8, lost)
/* clang-format on */
SCHEMA_STRUCT(connection_info, CONNECTION_INFO_FIELDS)
SCHEMA_STRUCT(connection_person, CONNECTION_PERSON_FIELDS)

void put_connection_info(struct writer *out, struct connection_info info);
struct connection_info get_connection_info(struct reader *in);
void print_connection_info(struct writer *out, const char *name, struct connection_info info);
void put_connection_person(struct writer *out, struct connection_person person);
struct connection_person get_connection_person(struct reader *in);
void print_connection_person(struct writer *out, const char *name, struct connection_person person);

#endif
