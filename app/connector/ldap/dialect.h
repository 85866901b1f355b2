/* The attributes of each kind of LDAP server, and what they mean. */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_DIALECT_H
#define ROLLCALL_APP_CONNECTOR_LDAP_DIALECT_H

#include "app/connector/record.h"

#include <ldap.h>

#define DIALECT_KEY_BYTES   37u /* a UUID and its NUL */
#define DIALECT_FREEIPA_KEY "ipaUniqueID"

enum dialect_attribute {
    /* Both users and groups have these. */
    DIALECT_KEY,
    DIALECT_CN,
    /* Users have these. */
    DIALECT_CHOSEN_NAME, /* the attribute named by --name-attribute */
    DIALECT_LOGIN,
    DIALECT_SHORT_LOGIN,
    DIALECT_DISPLAY_NAME,
    DIALECT_GIVEN_NAME,
    DIALECT_FAMILY_NAME,
    DIALECT_MAIL,
    DIALECT_TITLE,
    DIALECT_DEPARTMENT,
    DIALECT_EMPLOYEE_NUMBER,
    DIALECT_EMPLOYEE_ID,
    DIALECT_MANAGER,
    DIALECT_STATUS,
    DIALECT_EXPIRY,
    DIALECT_END_TIME,
    DIALECT_FAILURES,
    DIALECT_LOCK,
    DIALECT_PRIMARY_GROUP,
    /* Groups have these. */
    DIALECT_NUMBER,
    DIALECT_MEMBER,
    DIALECT_UNIQUE_MEMBER,
    DIALECT_MEMBER_UID,
    DIALECT_MEMBER_URL,
    /* These are not copied. They serve to recognise the server and to confirm absences. */
    DIALECT_MEMBER_OF,
    DIALECT_CLASS,
    DIALECT_CATEGORY,
    DIALECT_SCHEMA,
    DIALECT_CONTEXTS,
    DIALECT_VENDOR,
    DIALECT_TYPES,
    DIALECT_ATTRIBUTES
};

/* A set of attributes is a bit mask, with one bit for each dialect_attribute. */
static_assert(DIALECT_ATTRIBUTES <= 32, "a set of attributes fits in a uint32_t");
#define DIALECT_BIT(name) (1u << DIALECT_##name)
#define DIALECT_OF_USER   (DIALECT_BIT(NUMBER) - 1)
#define DIALECT_OF_GROUP \
    (DIALECT_BIT(KEY) | DIALECT_BIT(CN) | (DIALECT_BIT(MEMBER_OF) - DIALECT_BIT(NUMBER)))

enum dialect_server { DIALECT_ACTIVE_DIRECTORY, DIALECT_OPENLDAP, DIALECT_389 };

struct dialect {
    enum dialect_server server;
    const char *name[DIALECT_ATTRIBUTES]; /* nullptr where the server has no such attribute */
    /*
     * LDAP filters, indexed by RECORD_USER and RECORD_GROUP. Every entry must match `classes`.
     * `standard` is the default of --user-filter or --group-filter.
     */
    const char *classes[2], *standard[2];
    const char *disabled; /* a filter that matches at least all disabled users */
    /* For each attribute, the object class whose entries may have it, or nullptr for any class. */
    const char *class_of[DIALECT_ATTRIBUTES];
    /* Every entry has these attributes, so one that is missing must be hidden. */
    uint32_t required;
    /*
     * If an entry lacks one of these attributes, the server must confirm that it is not just
     * hidden.
     */
    uint32_t guarded;
};

extern const struct dialect dialect_active_directory, dialect_openldap, dialect_389;

/* An entry points into the LDAP message that it came from. Its values end with a NUL. */
struct dialect_entry {
    const char *dn;
    BerVarray values[DIALECT_ATTRIBUTES]; /* nullptr if absent */
    uint32_t missing;                     /* the attributes that were requested but not returned */
    /* If the server sent only part of a group's members, the index of the next one; else 0. */
    unsigned long next_member;
};

/* Returns an attribute's first value, or "". */
const char *dialect_text(const struct dialect_entry *entry, enum dialect_attribute attribute);
/* Returns the attributes that the entry is not expected to have, given its object classes. */
uint32_t dialect_excluded(const struct dialect *dialect, const struct dialect_entry *entry);
/*
 * Returns true if an OpenLDAP user is locked and the entry does not show why. A lock by an
 * administrator disables the user, but a lockout after wrong passwords does not. Only
 * pwdFailureTime tells them apart. If the server did not return that attribute, it may be absent or
 * merely hidden; see ldap_listing_verify_lock.
 */
bool dialect_has_unclear_lock(const struct dialect *dialect, const struct dialect_entry *entry);
/*
 * Converts an entry to a record, which borrows the entry and `key`. A lock for which
 * dialect_has_unclear_lock is true does not make the record disabled.
 */
struct record_input dialect_record(const struct dialect *dialect, const struct dialect_entry *entry,
                                   enum record_class kind, char key[DIALECT_KEY_BYTES]);
/* Writes the gidNumber or RID by which users refer to this group as their primary group, or "". */
void dialect_number(const struct dialect *dialect, const struct dialect_entry *entry,
                    char *ret_text, size_t size);
/* Returns true if the key has the format of this server's keys. It is then safe in a filter. */
bool dialect_is_key(const struct dialect *dialect, const char *key);

#endif
