/* The attributes of RFC 7643. /Schemas, validation, filters and PATCH all read this one table. */
#ifndef ROLLCALL_APP_SCIM_ATTRIBUTES_H
#define ROLLCALL_APP_SCIM_ATTRIBUTES_H

#include "raft/directory/protocol/resource.h"

#define URN_USER       "urn:ietf:params:scim:schemas:core:2.0:User"
#define URN_GROUP      "urn:ietf:params:scim:schemas:core:2.0:Group"
#define URN_ENTERPRISE "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"

enum attribute_type {
    ATTRIBUTE_STRING,
    ATTRIBUTE_BOOLEAN,
    ATTRIBUTE_TIME,
    ATTRIBUTE_REFERENCE,
    ATTRIBUTE_BINARY,
    ATTRIBUTE_COMPLEX,
};

enum attribute_flags {
    ATTRIBUTE_PLURAL = 1,
    ATTRIBUTE_REQUIRED = 2,
    ATTRIBUTE_CASE_EXACT = 4,
    ATTRIBUTE_READ_ONLY = 8,
    ATTRIBUTE_IMMUTABLE = 16,
    ATTRIBUTE_UNIQUE = 32,
    ATTRIBUTE_COMMON = 64, /* schemas, id, externalId and meta, which /Schemas does not list */
    ATTRIBUTE_WRITE_ONLY = 128,
};

/* A list of attributes ends with a row without a name. */
struct attribute {
    const char *name;
    enum attribute_type type;
    unsigned flags;
    const struct attribute *sub; /* the sub-attributes of a complex attribute */
    const char *canonical;       /* canonical values or reference types, space-separated */
    const char *description;
};

/* The User and Group schemas, indexed by enum item_type, followed by the enterprise extension,
 * whose `endpoint` is nullptr. */
extern const struct scim_schema {
    const char *urn, *name, *description, *endpoint;
    const char *links; /* the attribute that holds memberships: "groups" or "members" */
    const struct attribute *attributes;
} scim_schemas[3];

/* Returns true if the name is this text, without regard to ASCII case. */
bool attribute_name_is(struct bytes name, const char *text);
/* Returns the attributes of a type's core schema, or of an extension; nullptr for an unknown one.
 */
const struct attribute *attributes_of(enum item_type type, struct bytes extension);
/* Returns the attribute with this name, ignoring ASCII case, or nullptr. `list` may be nullptr. */
const struct attribute *attribute_find(const struct attribute *list, struct bytes name);

#endif
