/*
 * A rule gives roles to the users who have a certain value in an attribute. A list of rules is
 * their encodings, one after the other.
 */
#ifndef ROLLCALL_DIRECTORY_PROTOCOL_RULE_H
#define ROLLCALL_DIRECTORY_PROTOCOL_RULE_H

#include "raft/directory/protocol/role.h"

#define RULES_MAX                256u
#define RULES_ATTRIBUTES_MAX     4u
#define RULES_BYTES_MAX          32768u /* the largest encoded list */
#define RULE_ATTRIBUTE_BYTES_MAX 255u
#define RULE_VALUE_BYTES_MAX     255u

/* clang-format off */
/* A user whose `attribute` has this `value` gets `roles`, a non-empty role list (role.h). The
 * encoding is stored on disk, so it must not change. */
#define RULE_FIELDS(F) F(bytes, attribute) F(bytes, value) F(bytes, roles)
/* clang-format on */
SCHEMA_STRUCT(role_rule, RULE_FIELDS)
void put_role_rule(struct writer *out, struct role_rule value);
struct role_rule get_role_rule(struct reader *in);
void print_role_rule(struct writer *out, const char *name, struct role_rule value);

/* Takes the first rule from the list. Returns false if no whole rule is left. */
bool rule_list_next(struct bytes *list, struct role_rule *ret_rule);
/* Validates a list of rules. Returns nullptr if it is valid. Otherwise it returns an error message,
 * and sets `*position` to the index of the bad rule, counted from 0. */
const char *rule_list_fault(struct bytes list, unsigned *position);
bool rule_list_valid(struct bytes list);
/* The ETag is a hash of the rules, so it stays valid when the directory is restored from a backup
 * or moved to another cluster. */
uint64_t rule_list_etag(struct bytes list);
void rule_list_json(struct writer *out, const char *member, struct bytes list);

/* The distinct attributes that a list of rules reads. */
struct rule_attributes {
    struct bytes names[RULES_ATTRIBUTES_MAX];
    unsigned count;
};
/* Adds the attribute if it is new, and returns its index, or RULES_ATTRIBUTES_MAX if it does not
 * fit. */
unsigned rule_attributes_add(struct rule_attributes *attributes, struct bytes name);

/* Returns true if a rule can read this attribute. The name is case-insensitive. */
bool rule_attribute_valid(struct bytes attribute);
/* Calls `visit` for each non-empty string that the attribute has in the document, as a filter would
 * find them, duplicates included. `attribute` must be valid. `text` is borrowed for that one call.
 * The work is linear in the size of the document. */
void rule_visit_values(struct bytes document, struct bytes attribute,
                       void (*visit)(void *context, struct bytes text), void *context);

#endif
