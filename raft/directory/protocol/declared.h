/*
 * The attributes that the vendor declares in ROLLCALL_ATTRIBUTES, such as
 * "department,manager,badge=Badge number". The setting belongs to a host, and no write depends on
 * it.
 *
 * `title` and the attributes of the enterprise extension mean their standard paths. Any other name
 * is a string in the extension DECLARED_URN. Names ignore ASCII case.
 */
#ifndef ROLLCALL_DIRECTORY_PROTOCOL_DECLARED_H
#define ROLLCALL_DIRECTORY_PROTOCOL_DECLARED_H

#include "raft/base/bytes.h"

#define DECLARED_MAX             16u
#define DECLARED_NAME_BYTES_MAX  40u
#define DECLARED_LABEL_BYTES_MAX 60u
#define DECLARED_URN             "urn:ietf:params:scim:schemas:extension:custom:2.0:User"
#define DECLARED_ENTERPRISE_URN  "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"

enum declared_place { DECLARED_IN_CORE, DECLARED_IN_ENTERPRISE, DECLARED_IN_CUSTOM };

struct declared_attribute {
    char name[DECLARED_NAME_BYTES_MAX + 1];   /* as the setting spells it */
    char field[DECLARED_NAME_BYTES_MAX + 1];  /* as its schema spells it */
    char label[DECLARED_LABEL_BYTES_MAX + 1]; /* the name, if the setting has no label */
    enum declared_place place;
};

struct declared {
    struct declared_attribute at[DECLARED_MAX];
    unsigned count;
};

/* Returns nullptr if the setting is valid. Otherwise it returns what is wrong with the entry that
 * follows the `declared->count` valid ones. */
const char *declared_read(struct bytes setting, struct declared *declared);

/* Returns the URN of the extension that holds the attribute, or nullptr. */
const char *declared_extension(const struct declared_attribute *attribute);
bool declared_is_manager(const struct declared_attribute *attribute);

#endif
